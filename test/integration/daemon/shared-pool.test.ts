import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import {
  clusters,
  instances,
  members,
  snapshots,
  storagePools,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import { isReady } from '../../../src/api/instance/is-ready.ts';
import { discardStraysAnnotation } from '../../../src/api/names.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { resetHost } from '../../../src/hostagent/reset-host.ts';
import { createSimHost } from '../../../src/hostagent/sim/create-sim-host.ts';
import { SimMembers } from '../../support/members/sim-members.ts';

const root = { type: 'disk', disk: { path: '/', pool: 'common' } } as const;
const data = { type: 'disk', disk: { path: '/srv', volume: 'data' } } as const;

// The simulated pool deletes whatever it is told to.
describe('daemon: a pool that all members share', function () {
  this.timeout(180_000);
  let sim: SimMembers;
  const inPool = (name = ''): string => path.join(sim.daemons.root, 'shared', 'common', name);
  /** What is in the pool, and who has attached it. */
  const readPool = (): readonly string[] =>
    readdirSync(inPool('instances')).map((name) => {
      const holder = inPool(`instances/${name}/holder`);
      const short = name.replaceAll(/(volume_)?default_|_[0-9a-f]{12}/g, '');
      return existsSync(holder) ? `${short} ${readFileSync(holder, 'utf8')}` : short;
    });
  const allOn = (member: string) => [`web ${member}`, 'web@early', `data ${member}`];
  const untilOn = (name: string, member: string) =>
    sim.until(instances, name, (one) => isReady(one) && one.status?.member === member);
  const launch = async (name: string, member: string, spec: InstanceSpec = {}) => {
    await sim.create(instances, name, { image: 'busybox', placement: { member }, ...spec });
    return untilOn(name, member);
  };
  const assertAllOn = async (member: string): Promise<void> => {
    await untilOn('web', member);
    for (const name of ['web', 'data']) await sim.untilKnownTo(name, [member]);
    assert.deepEqual(readPool(), allOn(member));
  };
  const send = (member: string, pool: string) =>
    sim.patch(instances, 'web', { spec: { placement: { member }, devices: { root: { disk: { pool } } } } });

  before(async () => {
    sim = await SimMembers.start();
    await sim.create(storagePools, 'common', { driver: 'ceph' });
    await sim.until(
      storagePools,
      'common',
      ({ status }) => isTrue(status, 'Ready') && status?.members?.length === 3,
    );
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('reassigns a volume to the member of the instance that uses it', async () => {
    await sim.create(storageVolumes, 'data', { pool: 'common', member: 'n1' });
    await sim.until(storageVolumes, 'data', ({ status }) => isTrue(status, 'Ready'));
    await launch('web', 'n2', { devices: { root, data } });
    await sim.create(snapshots, 'early', { of: { kind: 'Instance', name: 'web' }, withVolumes: false });
    await sim.until(snapshots, 'early', ({ status }) => isTrue(status, 'Ready'));
    await assertAllOn('n2');
  });

  it('moves an instance with its snapshot and its volume, and leaves them in the pool', async () => {
    await sim.patch(instances, 'web', { spec: { placement: { member: 'n3' } } });
    await assertAllOn('n3');
    await sim.until(snapshots, 'early', ({ status }) => status?.member === 'n3' && isTrue(status, 'Ready'));
  });

  it('evacuates and restores a member', async () => {
    await sim.patch(members, 'n3', { spec: { evacuated: true } });
    const { status } = await sim.until(instances, 'web', (one) => one.status?.member !== 'n3');
    await assertAllOn(status?.member ?? '');
    await sim.patch(members, 'n3', { spec: { evacuated: false } });
    await assertAllOn('n3');
  });

  it('moves an instance out of the shared pool, and leaves only its custom volume there', async () => {
    await send('n1', 'local');
    await untilOn('web', 'n1');
    await sim.untilKnownTo('web', ['n1']);
    await sim.until(
      instances,
      'web',
      ({ status }) => (status?.sharedPool ?? status?.spareDisk) === undefined,
    );
    assert.deepEqual(readPool(), ['data n1']);
  });

  it('moves an instance into the pool only after an earlier target has deleted its partial copy', async () => {
    writeFileSync(inPool('.stalled'), '');
    await send('n2', 'common');
    await sim.until(instances, 'web', ({ status }) => status?.spareDisk?.member === 'n2');
    await sim.crash('n2');
    rmSync(inPool('.stalled'));
    await send('n3', 'common');
    await sim.until(
      instances,
      'web',
      ({ status }) =>
        findCondition(status, 'Placed')?.message.includes('n2 has not yet deleted the leftovers of') === true,
    );
    await sim.revive('n2');
    await assertAllOn('n3');
    await sim.until(
      instances,
      'web',
      ({ status }) => status?.sharedPool === 'common' && status.spareDisk === undefined,
    );
  });

  it('reattaches the disk if a move is cancelled after the source has detached it', async () => {
    await sim.crash('n2');
    const move = { from: 'n3', to: 'n2', reason: 'Rebalance', phase: 'Stopping', sharedVolumes: ['data'] };
    await sim.patch(instances, 'web', { status: { move } });
    await sim.until(instances, 'web', ({ status }) => status?.move?.phase === 'Finishing');
    assert.equal(readPool()[0], 'web');
    await sim.patch(instances, 'web', { status: { move: null } });
    await sim.revive('n2');
    await assertAllOn('n3');
  });

  it('does not break a disk lock unless the instance is healed', async () => {
    await launch('twin', 'n2', { devices: { root } });
    const { status: { epoch = 0 } = {} } = await sim.patch(instances, 'twin', { spec: { placement: null } });
    await sim.crash('n2');
    await sim.patch(instances, 'twin', { status: { member: 'n1', epoch: epoch + 1 } });
    await sim.until(
      instances,
      'twin',
      ({ status }) => findCondition(status, 'Ready')?.message.includes('member n2 has it') === true,
    );
    await sim.revive('n2');
    await untilOn('twin', 'n1');
    await sim.untilKnownTo('twin', ['n1']);
    assert.equal(readPool()[0], 'twin n1');
  });

  it('breaks the lock after a healing, and the returning member deletes nothing', async () => {
    await sim.patch(instances, 'twin', { spec: { placement: { member: 'n2' } } });
    await untilOn('twin', 'n2');
    const { status: { epoch = 0 } = {} } = await sim.patch(instances, 'twin', { spec: { placement: null } });
    await sim.crash('n2');
    const healed = { from: 'n2', epoch: epoch + 1, at: '2026-01-01T00:00:00Z', disk: 'Shared' };
    await sim.patch(instances, 'twin', {
      status: { member: 'n1', epoch: healed.epoch, healed, state: 'Pending' },
    });
    await sim.until(instances, 'twin', ({ status }) => status?.state === 'Running');
    await sim.revive('n2');
    await sim.untilKnownTo('twin', ['n1']);
    assert.equal(readPool()[0], 'twin n1');
    await sim.remove(instances, 'twin');
    await sim.untilGone(instances, 'twin');
  });

  for (const pool of ['local', 'common']) {
    it(`leaves nothing of an instance in pool ${pool} that is deleted after the hand-over, while its source is down`, async () => {
      await launch('brief', 'n2', { devices: { root: { ...root, disk: { path: '/', pool } } } });
      // It is never ready there, so the move stays in its last phase.
      const lost = { type: 'unix-char', unixDevice: { source: '/dev/nonexistent' } };
      await sim.patch(clusters, 'cluster', {
        spec: { hostAccess: [{ instances: ['*'], nodes: ['/dev/nonexistent'] }] },
      });
      await sim.patch(instances, 'brief', { spec: { placement: { member: 'n1' }, devices: { lost } } });
      await sim.until(instances, 'brief', ({ status }) => status?.move?.phase === 'Starting');
      await sim.crash('n2');
      await sim.remove(instances, 'brief');
      await sim.untilKnownTo('brief', ['n2']);
      await sim.revive('n2');
      await sim.untilGone(instances, 'brief');
      await sim.untilKnownTo('brief', []);
      assert.deepEqual(readPool(), allOn('n3'));
    });
  }

  it('lets only the member that manages the pool report an orphaned disk, and delete it on request', async () => {
    const id = 'default_lost_0123456789ab';
    // All that is left of it, as after a deletion that was cut off.
    mkdirSync(inPool(`instances/${id}@early`));
    const { status: { keeper = '' } = {} } = await sim.patch(storagePools, 'common', {
      spec: { description: 'look again' },
    });
    await sim.until(members, keeper, ({ status }) => status?.strays !== undefined);
    const { items } = await sim.api.list(members, {}, AbortSignal.timeout(10_000));
    assert.deepEqual(
      items.flatMap(({ status }) => status?.strays ?? []).map((stray) => stray.id),
      [id],
    );
    await sim.patch(members, keeper, { metadata: { annotations: { [discardStraysAnnotation]: id } } });
    await sim.until(members, keeper, ({ status }) => status?.strays === undefined);
    assert.deepEqual(readPool(), allOn('n3'));
  });

  it('loses nothing when a host is reset', async () => {
    await sim.crash('n3');
    const commands = { run: () => assert.fail('a simulated host runs no command') };
    const host = await createSimHost({
      commands,
      clock: systemClock,
      dataDir: sim.daemons.dataDir('n3'),
    });
    await resetHost(
      { host, mayRemoveInstances: true, clock: systemClock, logger: silentLogger },
      AbortSignal.timeout(30_000),
    );
    assert.deepEqual(
      readPool().map((line) => line.split(' ')[0]),
      ['web', 'web@early', 'data'],
    );
    await sim.revive('n3');
    await sim.untilKnownTo('web', ['n3']);
  });

  it('deletes disks with their objects, and then the pool', async () => {
    for (const [resource, name] of [
      [instances, 'web'],
      [storageVolumes, 'data'],
      [storagePools, 'common'],
    ] as const) {
      await sim.remove(resource, name);
      await sim.untilGone(resource, name);
    }
    assert(!existsSync(inPool()));
  });
});
