import assert from 'node:assert/strict';
import { choosePoolKeeperStep } from '../../../../src/reconcilers/storagepool/keeper.ts';
import { buildCondition, buildPool, runStep } from '../../../support/build-objects.ts';

const deps = { listOnlineMembers: () => ['a', 'b'] };
const createdOn = (...names: string[]) => names.map((name) => ({ name, state: 'Created' as const }));

describe('reconcilers/storagepool/keeper', () => {
  const cases = [
    ['chooses one to make it', {}, 'a,'],
    ['stays with one that can', { keeper: 'b', members: createdOn('a', 'b') }, 'b,true'],
    [
      'replaces one that is away by one that has it open',
      { keeper: 'off', members: createdOn('off', 'b') },
      'b,true',
    ],
    ['remembers that it was made when nobody reaches it', { keeper: 'b', made: true }, 'b,true'],
  ] as const;
  for (const [name, status, want] of cases) {
    it(name, async () => {
      const pool = buildPool('common', { spec: { driver: 'ceph' }, status: { ...status } });
      await runStep(choosePoolKeeperStep, pool, deps);
      assert.equal([pool.status.keeper, pool.status.made].join(), want);
    });
  }

  it('reassigns the cleanup of a deleted shared pool if the responsible member is offline', async () => {
    const status = {
      keeper: 'off',
      members: createdOn('off', 'b'),
      conditions: [buildCondition('InUse', { reason: 'CleaningUp' })],
    };
    const pool = buildPool('common', {
      deletionTimestamp: '2026-01-01T00:00:00Z',
      spec: { driver: 'ceph' },
      status,
    });
    await runStep(choosePoolKeeperStep, pool, deps);
    assert.deepEqual([pool.status.keeper, pool.status.members], ['b', createdOn('b')]);
  });
});
