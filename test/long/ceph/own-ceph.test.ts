import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { findProcessesOf, sendSignal } from '../../../scripts/lab/processes.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { cephClusters, cephDisks, members } from '../../../src/api/generated/resources.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, waitUntilReady } from '../../support/workloads/instances.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runSection } from '../../support/docs/run-section.ts';
import { restoreOnNewHosts } from '../../support/clusters/restore-cluster.ts';

const waitMs = 240_000;

describe('long: the Ceph that one member runs', function () {
  this.timeout(10 * 60_000);
  this.bail(true); // each goes on where the one before it ended
  const disks: string[] = [];
  // Before the cluster's own hook: a disk whose Ceph does not answer would hold up every sync on the machine.
  after(async () => {
    for (const one of await findProcessesOf(path.join(member().dataDirectory, 'records', 'rbd')))
      await sendSignal(one, 'SIGKILL');
    for (const one of disks) await runCommand('losetup', ['--detach', one]);
  });
  const cluster = useTestCluster({ name: 'ownceph', members: 1, prepare: applyImage });
  const { muster, refused, inside } = usePrompt(cluster);
  const member = () => cluster().lab.member(1);
  const own = (...names: readonly string[]) => path.join(member().dataDirectory, 'ceph', ...names);
  const disk = (index: number): string => disks[index] ?? assert.fail();
  const ceph = (...words: readonly string[]) => runCommand('ceph', ['--conf', own('ceph.conf'), ...words]);
  const readDaemons = async () => (await cluster().get(members, 'n1')).status?.ceph?.daemons ?? [];
  const readPid = async (name: string) => Number(await readFile(own('run', `${name}.pid`), 'utf8'));
  const waitFor = (what: string, look: () => Promise<void>) => eventually(what, waitMs, look);
  const waitForCondition = (type: string, message: RegExp, status = 'False') =>
    waitFor(`${type} ${status}`, async () => {
      const said = findCondition((await cluster().get(cephClusters, 'ceph')).status, type);
      assert.equal(said?.status, status, said?.message);
      assert.match(said.message, message);
    });
  const configure = (config: object) =>
    cluster().kubectl([
      'patch',
      'cephcluster',
      'ceph',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { config } }),
    ]);

  before(async () => {
    for (const name of ['a', 'b']) {
      const file = path.join(cluster().directory, name);
      await runCommand('truncate', ['--size=4G', file]);
      disks.push((await runCommand('losetup', ['--find', '--show', file])).trim());
    }
  });
  it('is set up on one disk by a preseed, which changes nothing the second time', async () => {
    const preseed = { systems: [{ name: 'n1', storage: { ceph: [{ path: disk(0), wipe: true }] } }] };
    await writeFile(path.join(cluster().directory, 'cloud.yaml'), JSON.stringify(preseed));
    assert.match(
      await muster('cloud init --preseed ~/cloud.yaml --dry-run'),
      /does NOT survive the loss of its disk/,
    );
    assert.deepEqual(await cluster().list(cephDisks), []);
    await muster('cloud init --preseed ~/cloud.yaml --yes');
    await muster('launch busybox web');
    await inside('web', 'echo kept >/root/file; sync');
    assert.match(await muster('cloud init --preseed ~/cloud.yaml --yes'), /nothing to add/);
    await waitForCondition('Redundant', /one member/);
  });

  it('is stopped last by a shutdown, and serves the unsynced write when its member is back', async () => {
    await inside('web', 'echo unsynced >/root/last');
    await muster('cluster shutdown --yes');
    assert.deepEqual(await findProcessesOf(own()), []);
    assert(
      !(await readFile('/proc/mounts', 'utf8')).includes(
        path.join(member().dataDirectory, 'pools', 'remote'),
      ),
    );
    await cluster().kill(member());
    await cluster().lab.start(member());
    await waitFor('web', async () =>
      assert.equal((await inside('web', 'cat /root/last')).trim(), 'unsynced'),
    );
  });

  it('neither formats nor wipes a disk with content, including its own OSDs', async () => {
    await runCommand('mkfs.ext4', ['-q', disk(1)]);
    await refused(`cloud disk add n1 ${disk(1)} --yes`, /contains ext4/);
    await refused(`cloud disk add n1 ${disk(0)} --wipe --yes`, /it is a Ceph disk/);
    await refused(`cloud disk wipe n1 ${disk(0)} --yes`, /it is a Ceph disk/);
    for (const [name, index, why] of [
      ['full', 1, /contains ext4/],
      ['twice', 0, /in use|contains ceph/],
    ] as const) {
      await cluster().apply({
        apiVersion,
        kind: 'CephDisk',
        metadata: { name },
        spec: { member: 'n1', path: disk(index) },
      });
      await waitFor('refusal', async () => {
        assert.match(
          findCondition((await cluster().get(cephDisks, name)).status, 'Ready')?.message ?? '',
          why,
        );
      });
      await cluster().kubectl(['delete', 'cephdisk', name]);
    }
    assert.match(await runCommand('blkid', ['-p', disk(1)]), /ext4/);
    assert.equal(await inside('web', 'cat /root/file'), 'kept');
  });

  it('keeps a second replica on a second disk, and then refuses to remove either', async () => {
    await muster(`cloud disk add n1 ${disk(1)} --wipe --yes`);
    await waitFor('second copy', async () => {
      assert.equal((await ceph('osd', 'pool', 'get', 'remote', 'size')).trim(), 'size: 2');
      assert.equal((await cluster().get(cephClusters, 'ceph')).status?.report?.data, 'Clean');
    });
    await refused(
      `cloud disk remove n1 ${disk(0)} --yes`,
      /2 copies on different disks, and only 1 would be left/,
    );
  });

  it('moves all data off a disk that is removed', async () => {
    await cluster().kubectl(['patch', 'cephcluster', 'ceph', '--type=merge', '-p', '{"spec":{"copies":1}}']);
    await waitFor('one copy', async () => {
      assert.equal((await cluster().get(cephClusters, 'ceph')).status?.report?.copies, 1);
    });
    await muster(`cloud disk remove n1 ${disk(0)} --yes`);
    assert.equal(await runCommand('wipefs', [disk(0)]), '');
    await muster('restart web --force');
    assert.equal(await inside('web', 'cat /root/file'), 'kept');
  });

  it('reuses a disk whose OSD directory is lost', async () => {
    await cluster().kill(member());
    const former = await readPid('osd.1');
    process.kill(former, 'SIGKILL');
    await rm(own('osd'), { recursive: true });
    await cluster().lab.start(member());
    await waitFor('OSD', async () => {
      assert.notEqual(await readPid('osd.1'), former);
      assert.equal((await readDaemons()).find(({ name }) => name === 'osd.1')?.state, 'Starting');
    });
    await waitForCondition('Healthy', /^$/, 'True');
    await muster('restart web --force');
    assert.equal(await inside('web', 'cat /root/file'), 'kept');
  });

  it('restarts the Ceph daemons in order, one at a time, when an option changes', async () => {
    await configure({ osd_max_backfills: '3' });
    const order = new Set<string>();
    await waitFor('all daemons anew', async () => {
      const daemons = await readDaemons();
      const starting = daemons.filter(({ state }) => state === 'Starting').map(({ name }) => name);
      if (daemons.some(({ state }) => state === 'Outdated') || order.size > 0) order.add(starting.join());
      assert(
        order.has('osd.1') && order.has('mon.n1') && daemons.every(({ state }) => state === 'Running'),
        JSON.stringify(daemons),
      );
    });
    assert.deepEqual(
      [...order]
        .filter((names) => names !== '')
        .slice(-3)
        .toSorted(),
      ['mgr.n1', 'mon.n1', 'osd.1'],
    );
    assert.equal((await ceph('config', 'show', 'osd.1', 'osd_max_backfills')).trim(), '3');
  });

  it('halts a rolling restart at the daemon that an option breaks, and resumes when it is reverted', async () => {
    const osd = await readPid('osd.1');
    await configure({ ms_type: 'nonsense' });
    await waitFor('failure', async () => {
      assert.equal((await readDaemons()).find(({ name }) => name === 'mon.n1')?.state, 'Failed');
    });
    await configure({ ms_type: null });
    await waitForCondition('Healthy', /^$/, 'True');
    assert.equal(await readPid('osd.1'), osd);
  });

  it('is recreated after a restore on a new host, as the cloud documentation describes', async () => {
    const directory = path.join(cluster().directory, 'reader');
    const place = path.join(cluster().directory, 'backups');
    await Promise.all([directory, place].map((dir) => mkdir(dir)));
    await refused(
      'cloud init --anew --preseed ~/cloud.yaml --yes',
      /requires that the Ceph cluster is lost, but it is running/,
    );
    await muster(`backup create nightly ${place} --member n1 --encryption none`);
    await muster('backup run nightly');
    await muster('delete web --force');
    await restoreOnNewHosts(cluster(), [place], 1, async () => {
      for (const one of disks) await runCommand('blkdiscard', ['--force', one]);
    });
    await waitForCondition('Ready', /muster cloud init --anew/);
    await copyFile(path.join(cluster().directory, 'cloud.yaml'), path.join(directory, 'cloud.yaml'));
    await runSection('docs/how-to/cloud.md', 'Restore it', musterProgram(), {
      directory,
      env: { ...cluster().kubectlEnv, PLACE: place },
    });
    await waitUntilReady(cluster(), ['web']);
    assert.equal(await inside('web', 'cat /root/file'), 'kept');
  });

  it('is taken down only when it, its pool and its disks are all deleted', async () => {
    await cluster().kubectl(['delete', 'cephcluster,cephdisk', '--all', '--wait=false']);
    await waitForCondition('InUse', /pool remote/, 'True');
    await elapse(30_000, 'absence');
    await inside('web', 'echo more >>/root/file; sync');
    await muster('delete web --force');
    await muster('profile device set default root pool=local');
    await cluster().kubectl(['delete', 'pool', 'remote'], { timeoutMs: waitMs });
    await waitFor('end', async () => {
      assert.deepEqual([await cluster().list(cephClusters), await cluster().list(cephDisks)], [[], []]);
    });
    assert.deepEqual([existsSync(own()), await runCommand('wipefs', disks)], [false, '']);
  });
});
