import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { instances } from '../../src/api/generated/resources.ts';
import { nicHwaddr } from '../../src/api/instance/device-names.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { restoreOnNewHosts } from '../support/clusters/restore-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, waitUntilReady, buildInstance, buildList } from '../support/workloads/instances.ts';
import { runInside } from '../support/workloads/moves.ts';
import { useBackedUpInstance } from '../support/workloads/restores.ts';

describe('smoke: backups of real disks', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'reinto', members: 2, prepare: applyImage });
  const { held, place, muster, restore, tryRestore, finish, listNames, describeDisks } =
    useBackedUpInstance(cluster);

  it('refuses to replace an instance that exists, and changes nothing', async () => {
    const { code, stderr } = await tryRestore('--instance web');
    assert.equal(code, 1);
    assert.match(stderr, /instance web already exists; pass --as NEW or --overwrite/);
    assert.equal(await listNames(), 'instance/web storagevolume/data image/busybox');
  });

  it('lets only an administrator read a backup, or write as another user', async () => {
    const of = { kind: 'Instance', namespace: 'default', name: 'web' };
    const spec = { backup: held.backup, schedule: 'nightly', of, user: { name: 'bob', groups: [] } };
    const document = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'BackupRestore',
      metadata: { name: 'eves' },
      spec,
    };
    const create = (...flags: string[]) =>
      cluster().kubectl(['create', '-f', '-', ...flags], { input: JSON.stringify(document) });
    const grant = async (name: string, ...rule: string[]): Promise<void> => {
      await cluster().kubectl(['create', 'clusterrole', name, ...rule]);
      await cluster().kubectl(['create', 'clusterrolebinding', name, `--clusterrole=${name}`, '--user=eve']);
    };
    const statuses = ['instances', 'storagevolumes', 'images', 'storagepools'].map(
      (kind) => `${kind}/status`,
    );
    await grant('restorer', '--verb=create,patch', `--resource=backuprestores,${statuses.join()}`);
    await assert.rejects(create('--as=eve'), /cannot get resource "secrets"/);
    await grant('reader', '--verb=get', '--resource=secrets');
    await assert.rejects(create('--as=eve'), /cannot impersonate resource "users"/);
    await create();
    const patch = ['--subresource=status', '--type=merge', '-p', '{"status":{"requester":{"name":"root"}}}'];
    await assert.rejects(
      cluster().kubectl(['patch', 'backuprestore/eves', ...patch]),
      /status.requester cannot be changed/,
    );
    assert.match(await finish('eves'), /^Rejected/);
  });

  it('restores a deleted instance with its volume, its image and all disk content', async () => {
    await cluster().kubectl(['delete', 'instance/web', 'storagevolume/data']);
    await muster('backup run nightly');
    await cluster().kubectl(['delete', 'image/busybox']);
    assert.match(
      await restore('--instance web'),
      new RegExp(`the newest backup with instance default/web is ${held.backup}`),
    );
    const { metadata, spec, status } = await cluster().get(instances, 'web');
    assert.partialDeepStrictEqual(
      { metadata, spec, status },
      {
        metadata: { labels: { app: 'shop' }, annotations: { note: 'kept' } },
        spec: { image: 'busybox', description: 'the shop' },
        status: { state: 'Running', member: 'n2' },
      },
    );
    assert.deepEqual(await describeDisks('web'), held.disks);
    assert.equal(
      await runInside(cluster(), 'web', 'cat /etc/hostname /sys/class/net/eth0/address'),
      `shop\n${nicHwaddr(held.uid, 'eth0')}\n`,
    );
    await eventually('the staged images are gone', 30_000, async () =>
      assert.equal(await listNames(), 'instance/web storagevolume/data image/busybox'),
    );
  });

  it('passes a drill whose command finds the data of the volume', async () => {
    await runInside(cluster(), 'web', 'echo drilled >/data/mark');
    const spec = { backup: { drillCommand: ['grep', '-q', 'drilled', '/data/mark'] } };
    await cluster().kubectl(['patch', 'instance/web', '--type=merge', '-p', JSON.stringify({ spec })]);
    held.disks = await describeDisks('web');
    await muster('backup run nightly');
    await runInside(cluster(), 'web', 'echo later >/data/mark');
    await muster('backup set nightly --drill @yearly');
    assert.match(await muster('backup drill nightly'), /^default\/web passed in /m);
    assert.equal(await runInside(cluster(), 'web', 'cat /data/mark'), 'later\n');
  });

  it('restores the whole cluster on a new host, including the disks of a lost member', async () => {
    await restoreOnNewHosts(cluster(), [place()], 1);
    await muster(`backup restore ${place()} --replace n2=n1`);
    await waitUntilReady(cluster(), ['web']);
    assert.equal((await cluster().get(instances, 'web')).status?.member, 'n1');
    assert.deepEqual(await describeDisks('web'), held.disks);
  });
});

describe('smoke: a drill of an instance with a dependency', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'drildep', members: 1, prepare: applyImage });
  const { muster, inside } = usePrompt(cluster);

  it('starts the dependency first, with their shared volume', async () => {
    await muster('volume create local run security.shared=true');
    const devices = { run: { type: 'disk', disk: { path: '/srv', volume: 'run' } } } as const;
    await cluster().apply(
      buildList([
        buildInstance('db', { devices, backup: { drillCommand: ['touch', '/srv/socket'] } }),
        buildInstance('app', {
          devices,
          boot: { after: ['db'] },
          backup: { drillCommand: ['test', '-e', '/srv/socket'] },
        }),
      ]),
    );
    await waitUntilReady(cluster(), ['app']);
    await mkdir(`${cluster().directory}/backups`);
    await muster('backup create nightly ~/backups --drill @yearly --backup-format full --encryption none');
    await muster('backup run nightly');
    assert.match(await muster('backup drill nightly'), /^default\/app passed .*it started after db$/m);
    assert.equal(await inside('app', 'ls /srv'), '');
  });
});
