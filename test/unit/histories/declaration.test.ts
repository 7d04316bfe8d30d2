import assert from 'node:assert/strict';

import { Declaration } from '../../histories/declared/declaration.ts';
import { toManifest } from '../../histories/history/apply-object.ts';
import { build } from '../../histories/scene.ts';

describe('histories: when a dry run must change nothing', () => {
  const manifest = toManifest(build('Instance', 'a', {}));
  const appliedMs = -10_000;
  const edit = (outcome: 'refused' | 'succeeded' | 'unknown', endMs: number) => (one: Declaration) =>
    one.noteEdit({ startMs: endMs - 1, endMs, outcome });
  for (const [name, happen, uid, want] of [
    ['after an apply', () => undefined, 'a', true],
    ['after an edit that was applied over', edit('succeeded', appliedMs - 1), 'a', true],
    ['after a refused edit', edit('refused', 0), 'a', true],
    ['not after an edit', edit('succeeded', 0), 'a', false],
    ['not while an earlier edit may still arrive', edit('unknown', appliedMs - 1), 'a', false],
    ['not for another object of that name', () => undefined, 'b', false],
    ['not for a new manifest', (one: Declaration) => one.replace({ ...manifest }), 'a', false],
    ['not in a store from before the apply', (one: Declaration) => one.forgetApplies(appliedMs), 'a', false],
  ] as const)
    it(name, () => {
      const declaration = new Declaration();
      declaration.replace(manifest);
      declaration.noteApply(manifest, appliedMs, 'a');
      happen(declaration);
      assert.equal(declaration.isUnedited(Infinity, uid), want);
    });
});
