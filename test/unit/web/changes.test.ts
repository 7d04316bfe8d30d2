import assert from 'node:assert/strict';
import { applyMergePatch } from '../../../src/base/merge-patch.ts';

import fc from 'fast-check';

import type { KubernetesObject } from '../../../src/api/meta.ts';
import {
  applyChanges,
  editablePart,
  findConflictingChanges,
  formatPath,
  invert,
  isSame,
  listChanges,
  listFineChanges,
  toMergePatch,
} from '../../../web/model/changes.ts';
import { afterSaving, beginDraft, listWrites, rebase, settleClash } from '../../../web/model/draft.ts';
import { findManagers } from '../../../web/model/owners.ts';

const { tree } = fc.letrec((tie) => ({
  tree: fc.dictionary(
    fc.constantFrom('a', 'b', '__proto__', 'constructor'),
    fc.oneof({ maxDepth: 3 }, fc.nat(2), fc.array(fc.nat(1), { maxLength: 2 }), tie('tree')),
  ),
}));

function build(spec: object): KubernetesObject & { spec: object } {
  return { apiVersion: 'v1', kind: 'Thing', metadata: { name: 'a' }, spec };
}

describe('web/model/changes', () => {
  it('turn any object into any other: directly, split, as a merge patch, and in reverse', () => {
    fc.assert(
      fc.property(tree, tree, (before, after) => {
        const changes = listChanges(before, after);
        assert(isSame(applyChanges(before, changes), after));
        assert(isSame(applyChanges(before, listFineChanges(before, after)), after));
        assert(isSame(applyMergePatch(before, JSON.parse(JSON.stringify(toMergePatch(changes)))), after));
        assert(isSame(applyMergePatch(after, toMergePatch(invert(changes))), before));
        assert.equal(
          JSON.stringify(applyChanges(after, invert(changes))).length,
          JSON.stringify(before).length,
        );
      }),
    );
    assert.deepEqual(Object.keys(Object.prototype), []);
  });

  it('conflict only if the stored field differs from both the old and the new value', () => {
    const changes = listChanges({ a: 1, b: 1, c: 1 }, { a: 2, b: 2, c: 2 });
    assert.deepEqual(findConflictingChanges({ a: 1, b: 2, c: 3, d: 4 }, changes), [
      { path: ['c'], before: 1, after: 2 },
    ]);
  });

  it('never touch fields that the API server and kubectl manage', () => {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
    const stored = { ...build({ x: 1 }), metadata: { name: 'a', uid: 'u', annotations }, status: { y: 1 } };
    assert.deepEqual(editablePart(stored), { ...build({ x: 1 }), metadata: { name: 'a', annotations: {} } });
  });

  it('list the field managers whose fields they change, except the web page itself', () => {
    const fieldsV1 = { 'f:spec': { 'f:image': {} } };
    const owners = [
      { manager: 'git', fieldsV1 },
      { manager: 'web:ana', fieldsV1 },
    ];
    assert.deepEqual(
      [['spec', 'image'], ['spec'], ['spec', 'type']].map((path) => findManagers(owners, path)),
      [['git'], ['git'], []],
    );
  });
});

describe('web/model/draft', () => {
  it("removes the last annotation without touching kubectl's", () => {
    const kept = { 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
    const stored = { ...build({}), metadata: { name: 'a', annotations: { ...kept, note: 'x' } } };
    const writes = listWrites({ ...beginDraft(editablePart(stored)), edited: build({}) });
    assert.deepEqual(findConflictingChanges(stored, writes), []);
    assert.deepEqual(applyChanges(stored, writes).metadata.annotations, kept);
  });

  it('keeps edits made during a save, on top of the saved object', () => {
    const draft = { ...beginDraft(build({ a: 1 })), edited: build({ a: 2, b: 1 }) };
    const saved = afterSaving(draft, build({ a: 2 }), build({ a: 2, defaulted: 1 }));
    assert.deepEqual(listWrites(saved), [{ path: ['spec', 'b'], before: undefined, after: 1 }]);
  });

  const cases = [
    {
      name: 'merges other fields',
      base: { a: 1, b: 1 },
      mine: { a: 2, b: 1 },
      theirs: { a: 1, b: 3 },
      want: { a: 2, b: 3 },
      clashes: [],
    },
    {
      name: 'merges within what both have made',
      base: {},
      mine: { r: { a: 1 } },
      theirs: { r: { b: 2 } },
      want: { r: { a: 1, b: 2 } },
      clashes: [],
    },
    {
      name: 'sees no clash in the same value',
      base: { a: 1 },
      mine: { a: 2 },
      theirs: { a: 2 },
      want: { a: 2 },
      clashes: [],
    },
    {
      name: 'keeps mine and asks where both differ',
      base: { a: 1 },
      mine: { a: 2 },
      theirs: { a: 3 },
      want: { a: 2 },
      clashes: ['spec.a'],
    },
    {
      name: 'asks where they changed what I removed',
      base: { r: { a: 1 } },
      mine: {},
      theirs: { r: { a: 2 } },
      want: {},
      clashes: ['spec.r.a'],
    },
    {
      name: 'asks where they removed what I changed',
      base: { r: { a: 1 } },
      mine: { r: { a: 2 } },
      theirs: {},
      want: { r: { a: 2 } },
      clashes: ['spec.r'],
    },
  ];
  for (const { name, base, mine, theirs, want, clashes } of cases) {
    it(name, () => {
      const draft = rebase({ ...beginDraft(build(base)), edited: build(mine) }, build(theirs));
      assert.deepEqual(
        [draft.edited, draft.clashes.map(({ path }) => formatPath(path))],
        [build(want), clashes],
      );
      const yielded = draft.clashes.reduce((open, clash) => settleClash(open, clash, 'theirs'), draft);
      assert.deepEqual([yielded.edited, yielded.clashes], [build(clashes.length > 0 ? theirs : want), []]);
    });
  }
});
