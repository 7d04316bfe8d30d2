import assert from 'node:assert/strict';

import { formatFieldPath, parseFieldPath } from '../../../src/api/declared/field-path.ts';
import { markRules } from '../../../src/api/generated/marks.ts';
import { clearedDefaults, ownWrites, tombstoneRules } from '../../../src/api/generated/own-writes.ts';
import { readDefinitions } from '../../support/kinds.ts';
import { listSchemas } from '../../support/references.ts';

const kinds = new Set(readDefinitions().map(({ kind }) => kind.kind));
const builtIn = new Set(['*', 'ConfigMap', 'CustomResourceDefinition', 'Namespace', 'Secret']);

describe('src/api/declared/writes.yaml', () => {
  const fields = [
    ...ownWrites.flatMap(({ paths }) => Object.entries(paths)),
    ...[...clearedDefaults].map(([kind, all]) => [kind, all.map(({ path }) => path)] as const),
  ].flatMap(([kind, paths]) => paths.map((path) => ({ kind, path })));

  it('names only kinds that exist', () => {
    const named = [
      ...fields.map(({ kind }) => kind),
      ...[...tombstoneRules.values()].flatMap((one) => one.kinds),
    ];
    assert.deepEqual(
      named.filter((kind) => !kinds.has(kind) && !builtIn.has(kind)),
      [],
    );
  });

  it('names only fields of the schemas, and labels and annotations of marks.yaml', () => {
    const missing = fields.filter(({ kind, path }) =>
      path[0] === 'metadata'
        ? path.length > 2 && !markRules.has(path[2])
        : kinds.has(kind) && listSchemas(kind, path).includes(undefined),
    );
    assert.deepEqual(missing, []);
  });

  it('has each cause once', () => {
    assert.equal(new Set(ownWrites.map(({ cause }) => cause)).size, ownWrites.length);
  });

  it('writes each path so that it is read back', () => {
    for (const { path } of fields) assert.deepEqual(parseFieldPath(formatFieldPath(path)), path);
  });
});
