import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { findProcessesIn, identifyProcess, sendSignal } from '../../../scripts/lab/processes.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { instances, members, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import { testUsers } from '../../support/ceph/ceph-users.ts';
import { startCeph, type TestCeph } from '../../support/ceph/ceph.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import {
  healingWaitMs,
  runningOn,
  runsOf,
  turnHealingOn,
  untilHealing,
  untilHeld,
} from '../../support/workloads/healing.ts';
import { buildInstance } from '../../support/workloads/instances.ts';
import { findTraces, runInside } from '../../support/workloads/moves.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { readUptimeMs } from '../../support/runs/watch-runs.ts';

// The cluster of the tests itself fails if an instance ever ran on two members at the same time.
describe('long: three members on a Ceph of three OSDs', function () {
  this.timeout(3 * healingWaitMs);
  let ceph: TestCeph;
  const open = useTestCluster({
    name: 'cephcl',
    members: 3,
    async prepare(cluster) {
      ceph = await startCeph({ name: 'cephcl', address: `${describeNetwork(cluster.lab.spec)}.1`, osds: 3 });
      const { apiVersion, kind } = storagePools;
      const spec = {
        driver: 'ceph',
        volumeSize: '128MiB',
        ceph: { configFile: ceph.configFile, user: testUsers.ceph, client: 'Userspace' },
      };
      await cluster.apply({ apiVersion, kind, metadata: { name: 'common' }, spec });
      await turnHealingOn(cluster);
      await cluster.kubectl(['wait', '--for=condition=Ready', 'storagepool/common', '--timeout=60s']);
    },
  });
  after(() => ceph.remove());

  const patch = (change: object, ...more: string[]) =>
    open().kubectl(['patch', 'instance', 'web', '--type=merge', '-p', JSON.stringify(change), ...more]);
  const write = (word: string) =>
    runInside(open(), 'web', `for f in /note /srv/note; do echo ${word} | dd of=$f conv=fsync; done`);
  const assertHolds = async (word: string) =>
    assert.equal(await runInside(open(), 'web', 'cat /note /srv/note'), `${word}\n${word}\n`);
  /** Each image has an id, which a copy would not have. */
  const listImages = async () => {
    const { uid = '' } = (await open().get(storagePools, 'common')).metadata;
    return ceph.run(
      'rados',
      '--pool',
      'common',
      '--namespace',
      `muster-${uid}`,
      'listomapkeys',
      'rbd_directory',
    );
  };
  const untilThreeVote = () =>
    eventually('three voters', healingWaitMs, async () => {
      assert(
        (await open().list(members)).every(
          ({ status }) => status?.databaseRole === 'voter' && status.state === 'Online',
        ),
      );
    });
  const untilOnlyOn = (member: string) =>
    eventually(`everything on ${member} alone`, healingWaitMs, async () => {
      const traces = [...(await findTraces(open(), 'web')), ...(await findTraces(open(), 'data'))];
      assert.deepEqual(
        traces.filter((trace) => !trace.startsWith(`${member}/`)),
        [],
      );
      assert.deepEqual(
        (await open().list(members)).flatMap(({ status }) => status?.strays ?? []),
        [],
      );
    });

  it('moves an instance with its snapshot and its volume, without copying', async () => {
    await runMuster(open(), ['volume', 'create', 'common', 'data', '--target', 'n2']);
    const devices = {
      root: { type: 'disk', disk: { path: '/', pool: 'common' } },
      data: { type: 'disk', disk: { path: '/srv', volume: 'data' } },
    } as const;
    await open().apply(buildInstance('web', { devices, placement: { member: 'n2' } }));
    await untilHeld(open(), 'web', (on) => on === 'n2');
    await runMuster(open(), ['snapshot', 'web', 'early']);
    await runInside(open(), 'web', 'echo unsynced | tee /srv/note >/note');
    const before = await listImages();
    await patch({ spec: { placement: { member: 'n3' } } });
    await untilHeld(open(), 'web', (on) => on === 'n3');
    await untilOnlyOn('n3');
    await assertHolds('unsynced');
    assert.equal(await listImages(), before);
    await patch({ spec: { placement: null } });
  });

  it('keeps writing when an OSD is killed', async () => {
    await ceph.killOsd(0);
    await write('degraded');
    assert.match(await ceph.run('ceph', 'osd', 'stat'), / 2 up/);
    assert.equal(runsOf(open(), 'web').length, 2);
  });

  it('restarts the instance of a killed member elsewhere, within the time limit, with its last synced write', async () => {
    const bound = (await open().get(members, 'n3')).status?.healing?.boundSeconds ?? 0;
    await open().kubectl(['cordon', 'n1']);
    await write('last');
    // As a power failure: its clients of Ceph end too, and flush nothing.
    const init =
      (await identifyProcess((await open().get(instances, 'web')).status?.pid ?? 0)) ?? assert.fail();
    for (const one of [...(await findProcessesIn(open().lab.member(3).namespace)), init])
      await sendSignal(one, 'SIGKILL');
    const killedMs = readUptimeMs();
    await untilHeld(open(), 'web', (on) => on === 'n2');
    await assertHolds('last');
    const seconds = ((runsOf(open(), 'web').at(-1)?.fromMs ?? Infinity) - killedMs) / 1_000;
    console.log(`      started after ${seconds.toFixed(1)} s, bound ${bound} s`);
    assert(seconds < bound);
  });

  it('readmits the failed member, which deletes no data when it returns', async () => {
    const before = await listImages();
    await open().lab.start(open().lab.member(3));
    await untilHealing(open(), 'n3', /^Watched/);
    await untilOnlyOn('n2');
    await write('back');
    assert.equal(await listImages(), before);
  });

  it('fences a member that hangs but still reaches Ceph, and moves back to it afterwards', async () => {
    await untilThreeVote();
    await patch({ spec: { placement: { member: 'n2' } } });
    const volume = (await open().get(storageVolumes, 'data')).status?.path ?? assert.fail();
    const musterd = await open().pidOf(open().lab.member(2));
    await sendSignal(musterd, 'SIGSTOP');
    try {
      await untilHeld(open(), 'web', (on) => on === 'n3');
      await assertHolds('back');
      await write('healed');
      await assert.rejects(writeFile(`${volume}/note`, 'stale', { flush: true }), /EIO|EROFS/);
    } finally {
      await sendSignal(musterd, 'SIGCONT');
    }
    await untilHeld(open(), 'web', (on) => on === 'n2');
    await assertHolds('healed');
    await write('home');
  });

  it('runs an instance once when two members try to start it without a lease', async () => {
    await patch({ spec: { healing: 'never', placement: null } });
    const epoch = await eventually('end of the lease', healingWaitMs, async () => {
      const { status } = await open().get(instances, 'web');
      const guard = await open().onHost(open().lab.member(2), [
        'pgrep',
        '-f',
        `muster-guard.*${open().lab.member(2).dataDirectory}`,
      ]);
      assert.deepEqual([status?.runLease, guard.stdout], [undefined, '']);
      return status?.epoch ?? 0;
    });
    await untilThreeVote();
    await open().kill(open().lab.member(2));
    await eventually('leader', healingWaitMs, () => patch({ spec: { devices: { data: null } } }));
    await patch({ status: { member: 'n3', epoch: epoch + 1 } }, '--subresource=status');
    await eventually('refusal', healingWaitMs, async () => {
      assert.match(
        findCondition((await open().get(instances, 'web')).status, 'Ready')?.message ?? '',
        /member n2 has it/,
      );
    });
    assert.deepEqual(runningOn(open(), 'web'), ['n2']);
    await open().lab.start(open().lab.member(2));
    assert.equal(
      await eventually('shell on n3', healingWaitMs, () => runInside(open(), 'web', 'cat /note')),
      'home\n',
    );
    assert.deepEqual(runningOn(open(), 'web'), ['n3']);
  });

  it('keeps the disk of a member that is removed by force, until it is discarded', async () => {
    await untilThreeVote();
    await open().kill(open().lab.member(3));
    await untilHealing(open(), 'n3', /^Waiting/);
    await runMuster(open(), ['cluster', 'remove', 'n3', '--force', '--yes']);
    await eventually('stray', healingWaitMs, async () => {
      assert((await open().list(members)).some(({ status }) => status?.strays !== undefined));
    });
    assert.match(await listImages(), /default_web/);
    await runMuster(open(), ['stray', 'discard', 'web', '--yes']);
    assert.doesNotMatch(await listImages(), /default_web/);
  });

  it('deletes the pool when it is empty', async () => {
    await open().kubectl(['delete', 'storagevolume', 'data']);
    await open().kubectl(['delete', 'storagepool', 'common']);
    assert.doesNotMatch(await ceph.run('ceph', 'osd', 'pool', 'ls'), /common/);
  });
});
