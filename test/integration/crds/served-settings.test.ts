import assert from 'node:assert/strict';

import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { checkValueRules } from '../../../src/apiserver/schema/value-rules.ts';
import { readDefinitions } from '../../support/kinds.ts';
import { findSettingsRead } from '../../support/settings-read.ts';

describe('crds: settings', () => {
  let read: ReadonlyMap<string, boolean>;

  before(function () {
    this.timeout(300_000); // the compiler reads all of src/
    read = findSettingsRead();
  });

  /** Profiles are laid over instances, so whoever reads a setting of the one reads that of the other. */
  const isRead = (name: string): boolean =>
    [name, name.replace(/^Instance/, 'Profile'), name.replace(/^Profile/, 'Instance')].some(
      (twin) => read.get(twin) === true,
    );

  // These are records and not requests: members write them, and the API refuses them from other users.
  const records = ['Session', 'TrashItem'];
  for (const { kind } of readDefinitions().filter((one) => !records.includes(one.kind.kind))) {
    it(`of ${kind.kind} are acted upon or refused by name`, () => {
      const settings = listSettings(kind.schema.properties?.['spec'] ?? {}, `${kind.kind}.spec`);
      assert.ok(settings.length > 0);
      const ignored = settings.filter(({ name, schema }) => {
        const isNote = name.endsWith('.description') && schema.description === 'A free-form description.';
        // `describeCapture` reads it through the type of a Snapshot's capture, which the search cannot follow.
        if (name === 'RestorePoint.spec.items.capture.consistency') return false;
        return !isNote && !isRefused(schema) && !isRead(name);
      });
      assert.deepEqual(
        ignored.map(({ name }) => name),
        [],
      );
    });
  }
});

interface Setting {
  readonly name: string;
  readonly schema: OpenApiSchema;
}

/** Those that hold a value; of a field that is refused as a whole only itself. */
function listSettings(schema: OpenApiSchema, name: string): readonly Setting[] {
  const { properties, items, additionalProperties, 'x-muster-served': served } = schema;
  if (served?.length === 0) return [{ name, schema }];
  if (properties !== undefined) {
    return Object.entries(properties).flatMap(([key, child]) => listSettings(child, `${name}.${key}`));
  }
  const inside = items ?? (typeof additionalProperties === 'object' ? additionalProperties : undefined);
  return inside?.properties === undefined ? [{ name, schema }] : listSettings(inside, name);
}

/** Whether it can say no more than what holds anyway, or what is for people's own use. */
function isRefused(schema: OpenApiSchema): boolean {
  const { enum: known = ['other'], additionalProperties, 'x-muster-served': served } = schema;
  if (served === undefined || served.length > 1) return false;
  const others = known.filter((value) => !served.includes(value));
  return others.every((value) =>
    checkValueRules(additionalProperties === undefined ? value : { other: 'x' }, schema).some(({ message }) =>
      message.includes('not supported by this release'),
    ),
  );
}
