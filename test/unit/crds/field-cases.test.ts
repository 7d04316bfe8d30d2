import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { root } from '../../../scripts/root.ts';
import { asObject, isJsonObject, valueAt } from '../../../src/base/json-object.ts';
import { fieldKinds } from '../../support/fields/field-case.ts';
import {
  onFiveMembers,
  onLinkedClusters,
  onThreeMembers,
  withInstances,
} from '../../support/fields/subjects.ts';
import { readDefinitions } from '../../support/kinds.ts';

/** A list of plain values is one leaf. */
function listLeaves(schema: unknown, at: string): string[] {
  const { properties, items, additionalProperties } = asObject(schema);
  if (isJsonObject(properties))
    return Object.entries(properties).flatMap(([name, child]) => listLeaves(child, `${at}.${name}`));
  const entry = valueAt(items, ['type']) === 'object' ? items : additionalProperties;
  return isJsonObject(entry) ? listLeaves(entry, `${at}.*`) : [at];
}

describe('crds: the cases that change each field on a running cluster', () => {
  const cases = [...onThreeMembers, ...withInstances, ...onFiveMembers, ...onLinkedClusters].flatMap(
    (one) => one.cases,
  );
  const listFields = (): string[] =>
    readDefinitions()
      .filter(({ kind }) => fieldKinds.some((one) => one === kind.kind))
      .flatMap(({ kind }) => listLeaves(kind.schema.properties?.['spec'], kind.kind));

  it('show the effect of every field; add a missing one to test/support/fields', () => {
    const shown = cases
      .filter(({ hasEffect, shownBy }) => hasEffect || shownBy !== undefined)
      .map((one) => one.path);
    assert.deepEqual(
      listFields().filter((field) => !shown.includes(field)),
      [],
    );
  });

  it('name only fields and tests that exist', () => {
    const fields = listFields();
    const exists = (file = '.'): boolean => existsSync(path.join(root, file));
    assert.deepEqual(
      cases.filter((one) => !fields.includes(one.path) || !exists(one.shownBy)),
      [],
    );
  });
});
