import assert from 'node:assert/strict';
import { instanceCountStep } from '../../../../src/reconcilers/member/instance-count.ts';
import { buildMember, runStep } from '../../../support/build-objects.ts';

describe('reconcilers/member/instance-count', () => {
  it("reports the member's instance count, including zero", async () => {
    const counts = new Map([['a', 3]]);
    const shown = ['a', 'b'].map(async (name) => {
      const draft = buildMember(name);
      await runStep(instanceCountStep, draft, { countInstances: (member) => counts.get(member) ?? 0 });
      return draft.status.instanceCount;
    });
    assert.deepEqual(await Promise.all(shown), [3, 0]);
  });
});
