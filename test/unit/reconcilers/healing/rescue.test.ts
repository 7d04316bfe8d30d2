import assert from 'node:assert/strict';
import type { InstanceStatus } from '../../../../src/api/generated/instance.ts';
import { isHealedFromStandbySince } from '../../../../src/api/healing/run-lease.ts';
import { findPromotedStandbyCopy } from '../../../../src/api/healing/standby.ts';
import { findHealingTarget, reassignForHealing } from '../../../../src/reconcilers/healing/rescue.ts';
import type { FindPlacement } from '../../../../src/reconcilers/placement/place.ts';
import { buildInstance } from '../../../support/build-objects.ts';

const findPlace: FindPlacement = (_instance, { among, member = among?.[0] ?? 'any' }) =>
  member === 'off' || among?.[0] === 'ruled-out'
    ? { kind: 'none', reason: '', message: '' }
    : { kind: 'found', member, message: '' };
const cameFrom = (from: string): InstanceStatus => ({
  move: { from, to: 'a', reason: 'Requested', phase: 'Starting' },
});
const copiedTo = (member: string): InstanceStatus => ({ standby: { member, pool: 'local' } });

describe('reconcilers/healing/rescue', () => {
  const cases = [
    ['makes it anew', 'Recreatable', {}, 'any,Image,'],
    ['keeps a shared disk', 'SharedDisk', { sharedPool: 'common' }, 'any,Shared,made'],
    ['goes where the copy is', 'HasStandby', copiedTo('b'), 'b,Standby,made'],
    ['waits for the member that has the copy', 'HasStandby', copiedTo('off'), 'a,,made'],
    ['breaks no strict rule for a copy', 'HasStandby', copiedTo('ruled-out'), 'a,,made'],
    ['prefers the source of a move', 'HasStandby', { ...copiedTo('b'), ...cameFrom('c') }, 'c,Source,made'],
    ['does without a source that is away', 'Recreatable', cameFrom('off'), 'any,Image,'],
    ['waits for it when nothing else is allowed', 'Moving', cameFrom('off'), 'a,,made'],
  ] as const;
  for (const [name, reason, more, want] of cases) {
    it(name, () => {
      const web = buildInstance('web', { status: { member: 'a', imageDigest: 'made', ...more } });
      const rescue = findHealingTarget(web, { status: 'True', reason, message: '' }, findPlace);
      if (rescue.kind === 'found') reassignForHealing(web, rescue, 0);
      assert.equal([web.status.member, web.status.healed?.disk, web.status.imageDigest].join(), want);
    });
  }

  it('records that disks of earlier epochs may hold newer data, also after a second failover', () => {
    const web = buildInstance('web', { status: { member: 'b', epoch: 2 } });
    reassignForHealing(web, { member: 'c', disk: 'Standby' }, 0);
    reassignForHealing(web, { member: 'd', disk: 'Source' }, 0);
    assert.deepEqual(
      [1, 2, 3].map((epoch) => isHealedFromStandbySince(web, epoch)),
      [true, true, false],
    );
  });

  it('heals on the former standby member while the new one has no copy', () => {
    const copy = { serial: 3, at: '' };
    const standby = { member: 'b', pool: 'new', former: { member: 'c', pool: 'old' }, copy };
    const web = buildInstance('web', { status: { member: 'a', standby } });
    const rescue = findHealingTarget(web, { status: 'True', reason: 'HasStandby', message: '' }, findPlace);
    if (rescue.kind === 'found') reassignForHealing(web, rescue, 0);
    assert.deepEqual(
      [web.status.member, web.status.standby?.pool, findPromotedStandbyCopy(web)],
      ['c', 'old', copy],
    );
  });

  it('reuses the disk left in a shared pool when an instance falls back from a move out of that pool', () => {
    const move = { from: 'c', to: 'a', reason: 'Requested', phase: 'Starting', pool: 'local' } as const;
    const web = buildInstance('web', {
      status: { member: 'a', move, spareDisk: { member: 'c', pool: 'common' } },
    });
    reassignForHealing(web, { member: 'c', disk: 'Source' }, 0);
    assert.deepEqual([web.status.sharedPool, web.status.spareDisk], ['common', undefined]);
  });
});
