import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { replaceDisk } from '../../support/replace-disk.ts';
import { clusters, instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { elapse } from '../../support/elapse.ts';
import { SimMembers } from '../../support/members/sim-members.ts';

// A member that is down and not yet missed holds up the next copy.
describe('long: a standby copy while things change', function () {
  this.timeout(180_000);
  let sim: SimMembers;
  const untilHealable = (reason: string) =>
    sim.until(instances, 'web', ({ status }) => findCondition(status, 'Healable')?.reason === reason);

  before(async () => {
    sim = await SimMembers.start();
    await sim.patch(clusters, 'cluster', {
      spec: { offlineThresholdSeconds: 300, healingThresholdSeconds: 600 },
    });
    await sim.create(storageVolumes, 'data', { pool: 'local', member: 'n1' });
    await sim.create(instances, 'web', {
      image: 'busybox',
      running: false,
      devices: { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } },
      standby: { everySeconds: 3_600, member: 'n2' },
    });
    await sim.create(snapshots, 'early', { of: { kind: 'StorageVolume', name: 'data' } });
    await sim.until(snapshots, 'early', ({ status }) => isTrue(status, 'Ready'));
    await untilHealable('HasStandby');
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  for (const [what, erase] of [
    [
      'a rebuild',
      async () => replaceDisk(sim.api, await sim.until(instances, 'web', () => true), { action: 'Rebuild' }),
    ],
    [
      'the restore of a volume',
      async () =>
        replaceDisk(sim.api, await sim.until(storageVolumes, 'data', () => true), {
          action: 'Restore',
          snapshot: 'early',
        }),
    ],
  ] as const) {
    it(`heals nothing after ${what}, until it is renewed`, async () => {
      await sim.crash('n2');
      await erase();
      await untilHealable('StandbySuperseded');
      await sim.revive('n2');
      await untilHealable('HasStandby');
    });
  }

  it('keeps the standby copy on its member until the next member has its first copy', async () => {
    await sim.crash('n3');
    await sim.patch(instances, 'web', { spec: { standby: { member: 'n3' } } });
    await sim.until(instances, 'web', ({ status }) => status?.standby?.member === 'n3');
    await elapse(2_000, 'absence'); // in which n2 would discard it
    await sim.untilKnownTo('web', ['n1', 'n2']);
    await untilHealable('HasStandby');
    await sim.revive('n3');
    await sim.untilKnownTo('web', ['n1', 'n3']);
  });
});
