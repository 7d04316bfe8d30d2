import assert from 'node:assert/strict';
import { pruneRemovedMembersStep } from '../../../src/reconcilers/prune-removed-members-step.ts';

const { signal } = new AbortController();
const deps = { hasMember: (name: string): boolean => name !== 'n2' };

describe('reconcilers/prune-removed-members-step', () => {
  it('drops the entries of members that have left, and no others', async () => {
    const draft = { status: { members: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }] } };
    await pruneRemovedMembersStep.run(draft, deps, signal);
    assert.deepEqual(draft.status.members, [{ name: 'n1' }, { name: 'n3' }]);
  });

  it('changes nothing if no member has left', async () => {
    const members = [{ name: 'n1' }];
    const draft = { status: { members } };
    await pruneRemovedMembersStep.run(draft, deps, signal);
    assert.equal(draft.status.members, members);
    const empty = { status: {} };
    await pruneRemovedMembersStep.run(empty, deps, signal);
    assert.deepEqual(empty, { status: {} });
  });
});
