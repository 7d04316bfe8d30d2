import assert from 'node:assert/strict';
import { discardStraysAnnotation } from '../../../../src/api/names.ts';
import { pruneDiscardRequestsStep } from '../../../../src/reconcilers/member/discards.ts';
import { buildMember, runStep } from '../../../support/build-objects.ts';

describe('reconcilers/member/discards', () => {
  const cases = [
    { name: 'keeps the wish while the host has the stray', strays: ['a', 'b'], desired: 'a,b', want: 'a,b' },
    { name: 'takes back what is done, and no more', strays: ['b'], desired: 'a,b', want: 'b' },
    { name: 'leaves nothing when all is done', strays: [], desired: 'a', want: undefined },
    { name: 'adds nothing', strays: ['a'], desired: undefined, want: undefined },
  ];
  for (const { name, strays, desired, want } of cases) {
    it(name, async () => {
      const draft = buildMember('n1');
      const others = { note: 'mine' };
      draft.metadata.annotations = {
        ...others,
        ...(desired === undefined ? {} : { [discardStraysAnnotation]: desired }),
      };
      draft.status.strays = strays.map((id) => ({
        id,
        namespace: 'default',
        name: 'web',
        state: 'Stopped',
        reason: 'Unknown',
      }));
      await runStep(pruneDiscardRequestsStep, draft, {});
      const left = want === undefined ? {} : { [discardStraysAnnotation]: want };
      assert.deepEqual(draft.metadata.annotations, { ...others, ...left });
    });
  }
});
