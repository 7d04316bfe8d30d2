import assert from 'node:assert/strict';
import type { StoragePoolStatusMember } from '../../../../src/api/generated/storage-pool.ts';
import { poolHealthStep } from '../../../../src/reconcilers/storagepool/healthy.ts';

describe('reconcilers/storagepool/healthy', () => {
  const full = (name: string): StoragePoolStatusMember => ({
    name,
    state: 'Created',
    warnings: [{ reason: 'NearlyFull', message: 'it is full' }],
  });
  const cases = [
    { name: 'holds without warnings', members: [{ name: 'a', state: 'Created' }], want: {} },
    { name: 'leaves out members that are offline', members: [full('away')], want: {} },
    {
      name: 'tells the first warning and who else has one',
      members: [full('a'), full('b')],
      want: { status: 'False', reason: 'NearlyFull', message: 'a: it is full (see also b)' },
    },
    {
      name: 'does not hold for a part that cannot be asked',
      members: [{ name: 'a', state: 'Unavailable' }],
      want: { status: 'False', reason: 'Unavailable', message: 'a: the pool is not usable' },
    },
    {
      name: 'does not hold for a part that could not be made',
      members: [{ name: 'a', state: 'Errored' }],
      want: { status: 'False', reason: 'Errored', message: 'a: the pool is not usable' },
    },
  ] as const;
  for (const { name, members, want } of cases) {
    it(name, async () => {
      const outcome = await poolHealthStep.run(
        { status: { members } },
        { listOnlineMembers: () => ['a', 'b'] },
        new AbortController().signal,
      );
      assert.deepEqual(outcome, { kind: 'settled', ...want });
    });
  }
});
