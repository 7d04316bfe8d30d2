import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { provideImage } from '../../../scripts/demo/demo-lab.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { images, storagePools } from '../../../src/api/generated/resources.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();
const manifests = [path.join(import.meta.dirname, '..', '..', '..', 'manifests', 'default')];

describe('daemon: lxc-style commands for pools and volumes', function () {
  this.timeout(180_000);
  let cluster: DaemonCluster;

  /** As a person at a prompt: the exit code, what was printed, and what was said beside it. */
  const muster = async (line: string): Promise<readonly [number | null, string, string]> => {
    const [program, ...first] = musterProgram();
    const kubeconfig = path.join(cluster.dataDir('n1'), 'admin.kubeconfig');
    const child = spawn(program, [...first, '--kubeconfig', kubeconfig, ...line.split(' ')]);
    const exited = new Promise<number | null>((resolve) => child.once('exit', resolve));
    return Promise.all([exited, text(child.stdout), text(child.stderr)]);
  };
  const succeed = async (line: string): Promise<string> => {
    const [code, said, complaint] = await muster(line);
    assert.equal(code, 0, `muster ${line}: ${complaint}`);
    return said + complaint;
  };

  before(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    await provideImage(cluster.dataDir('n1'));
    await cluster.start('n1', manifests, 'sim');
    const head = { apiVersion: 'muster.dev/v1alpha1', metadata: { name: 'busybox', namespace: 'default' } };
    const spec = { source: { file: 'busybox.tar.xz', member: 'n1' } };
    await waitUntilFound(
      'an image',
      () => cluster.api('n1').create(images, { ...head, kind: 'Image', spec }, signal),
      60_000,
    );
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  it('creates a pool and shows its status on each member', async () => {
    assert.match(await succeed('storage create fast btrfs size=5GiB'), /pool fast is ready on all/);
    assert.match(await succeed('storage list'), /^fast +btrfs +True +\w+ +False/m);
    assert.match(await succeed('storage info fast'), /^n1 +Created .*GiB/m);
    const [code, , complaint] = await muster('storage create other btrfs speed=high');
    assert.deepEqual([code === 0, /no setting "speed"/.test(complaint)], [false, true]);
  });

  it('creates a volume, attaches it to an instance, and detaches it', async () => {
    await succeed('launch busybox web');
    await succeed('storage volume create fast data size=1GiB');
    await succeed('storage volume attach fast data web /srv');
    await waitUntilFound(
      'a volume in use',
      async () => {
        assert.match(await succeed('volume list fast'), /^fast +data +1GiB +n1 +True +True/m);
        return true;
      },
      30_000,
    );
    assert.match(await succeed('config device show web'), /volume: data/);
    assert.match((await muster('storage volume attach local data web /other'))[2], /it is in pool fast/);
  });

  it('resizes a volume', async () => {
    await succeed('volume set fast data size=2GiB');
    assert.match(await succeed('volume list fast'), /data +2GiB/);
  });

  it('refuses to delete a volume while an instance uses it', async () => {
    assert.match((await muster('volume delete fast data'))[2], /"data" is used by web/);
    assert.doesNotMatch(await succeed('volume list -o yaml'), /deletionTimestamp/);
  });

  it('refuses memory without a unit, and a filter that would silently match nothing', async () => {
    for (const line of ['config set web', 'profile create tiny'])
      assert.match((await muster(`${line} limits.memory=512`))[2], /add a unit/);
    await succeed('config set web limits.memory=536870912');
    assert.match((await muster('list mood=glad'))[2], /unknown filter "mood"/);
  });

  it('shows and filters by what a profile adds, also after renaming it', async () => {
    await succeed('profile create team user.team=blue');
    await succeed('launch busybox db -p default -p team');
    assert.match((await muster('profile rename team default'))[2], /already exists/);
    await succeed('profile rename team crew');
    const shown = await succeed('config show db --expanded');
    for (const part of [/- crew/, /user.team: blue/, /pool: local/]) assert.match(shown, part);
    assert.equal(await succeed('list -cn -ocsv status=stopped,running user.team=blue location=n1'), 'db\n');
    assert.match(await succeed('list -l tier=none'), /no such instance/);
  });

  it('stops, restarts and starts all selected instances', async () => {
    assert.match((await muster('stop'))[2], /either name instances or pass --all/);
    await succeed('stop --all');
    await succeed('start web');
    await succeed('restart --all');
    assert.equal(await succeed('list -cn -ocsv status=stopped'), 'db\n');
    await succeed('start --all');
    assert.equal(await succeed('list -cn -ocsv status=running'), 'db\nweb\n');
  });

  it('stops waiting for an instance that no member can take', async () => {
    const [, , complaint] = await muster('launch busybox huge -c limits.memory=900TiB');
    assert.match(
      complaint,
      /memory.*once a suitable member is available, or cancel with "muster delete huge"/,
    );
    await succeed('delete -f huge db');
  });

  it('snapshots a volume, restores it, and copies a snapshot into another pool', async () => {
    assert.match(await succeed('storage volume snapshot fast data'), /Snapshot data\/snap0 created/);
    await succeed('storage volume snapshot fast data before');
    assert.match((await muster('volume restore fast data before'))[2], /is in use.*"muster stop web"/);
    await succeed('storage volume detach fast data web');
    assert.match(
      await succeed('storage volume restore fast data before'),
      /restored from snapshot data\/before/,
    );
    await succeed('storage volume copy fast/data/before local/past');
    await succeed('storage volume copy fast/data local/now');
    assert.match(await succeed('volume list local'), /^local +now .*\n^local +past /m);
    await succeed('storage volume delete fast data/before');
    assert.match((await muster('volume restore fast data before'))[2], /available: snap0/);
  });

  it('deletes volumes and pools that nothing uses', async () => {
    for (const volume of ['fast data', 'local now', 'local past'])
      await succeed(`storage volume delete ${volume}`);
    assert.match((await muster('storage delete fast'))[2], /has disks in the trash/);
    await succeed('trash purge --all --yes');
    await succeed('storage delete fast');
    await waitUntilFound(
      'no pool any more',
      async () => {
        assert.doesNotMatch(await succeed('storage list'), /fast/);
        return true;
      },
      30_000,
    );
  });

  it('refuses a root disk on CephFS before anything is made', async () => {
    const { apiVersion, kind } = storagePools;
    const spec = { driver: 'cephfs', cephfs: { fileSystem: 'cephfs', path: '/muster' } } as const;
    await cluster
      .api('n1')
      .create(storagePools, { apiVersion, kind, metadata: { name: 'files' }, spec }, signal);
    const [code, , complaint] = await muster('launch busybox rootless --storage files');
    assert.deepEqual([code === 0, complaint.includes('cannot hold root disks')], [false, true], complaint);
    assert.doesNotMatch(await succeed('list'), /rootless/);
  });

  it('reports that a root disk stays in its pool when another one is named', async () => {
    await succeed('storage create second btrfs');
    assert.match(await succeed('launch busybox stay --no-start'), /stay is created on n1/);
    await succeed('device override stay root pool=second');
    await waitUntilFound(
      'a word about the pool',
      async () => {
        assert.match(
          await succeed('info stay'),
          /^Changed: its root disk is in pool local; to move it to pool second, run "muster move NAME --storage /m,
        );
        return true;
      },
      30_000,
    );
  });
});
