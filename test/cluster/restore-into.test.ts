import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { isRestoreFinished } from '../../src/api/cluster/backup.ts';
import { findCondition } from '../../src/api/conditions.ts';
import type { BackupRestore, BackupRestoreSpec } from '../../src/api/generated/backup-restore.ts';
import { backupRestores, backupSchedules, instances } from '../../src/api/generated/resources.ts';
import { nicHwaddr } from '../../src/api/instance/device-names.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { cases, describeTree } from '../support/contracts/whole-disk-contract.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import { runInside } from '../support/workloads/moves.ts';

const apiVersion = 'muster.dev/v1alpha1';

describe('cluster: restoring into the running cluster', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test continues from the previous one
  const cluster = useTestCluster({ name: 'reinto', subnet: 197, members: 2, prepare: applyImage });
  const place = (): string => path.join(cluster().directory, 'backups');
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const tryRestore = (flags: string) =>
    tryMuster(cluster(), ['backup', 'restore', place(), ...flags.split(' ')]);
  const restore = async (flags: string): Promise<string> => {
    const { code, stdout, stderr } = await tryRestore(flags);
    assert.equal(code, 0, stderr);
    return stderr + stdout;
  };
  const listNames = async (namespace = 'default'): Promise<string> =>
    (
      await cluster().kubectl([
        'get',
        'instances,storagevolumes,snapshots,images,operations',
        '-n',
        namespace,
        '-o',
        'name',
      ])
    )
      .replaceAll('.muster.dev', '')
      .trim()
      .replaceAll('\n', ' ');
  /** Runs the host's tools in the container's user namespace, on its root disk or its volume. */
  const runOnDisk = async (name: string, directory: string, script: string): Promise<string> => {
    const { pid = 0 } = (await cluster().get(instances, name)).status ?? {};
    const words = ['-t', `${pid}`, '-U', '-S0', '-G0', 'sh', '-ec', script];
    return execFileSync('nsenter', words, {
      cwd: `/proc/${pid}/root${directory}`,
      encoding: 'utf8',
      stdio: 'pipe',
    });
  };
  const describeDisks = async (name: string) => ({
    root: await runOnDisk(name, '/contract', describeTree),
    volume: await runOnDisk(name, '/data', describeTree),
  });
  const held = { disks: { root: '', volume: '' }, uid: '', backup: '', count: 0 };

  async function request(spec: Omit<BackupRestoreSpec, 'backup'>): Promise<string> {
    const name = `request-${(held.count += 1)}`;
    await cluster().apply({
      apiVersion,
      kind: 'BackupRestore',
      metadata: { name },
      spec: { backup: held.backup, ...spec },
    });
    return name;
  }

  async function finish(name: string): Promise<string> {
    const { status }: BackupRestore = await eventually(`${name} has finished`, 120_000, async () => {
      const seen = await cluster().get(backupRestores, name);
      assert(isRestoreFinished(seen), JSON.stringify(seen.status));
      return seen;
    });
    const { reason = '', message = '' } = findCondition(status, 'Ready') ?? {};
    return `${reason}: ${message}`;
  }

  const web = { kind: 'Instance', namespace: 'default', name: 'web' } as const;

  before(async () => {
    await muster('storage volume create local data');
    const devices = {
      data: { type: 'disk', disk: { path: '/data', pool: 'local', volume: 'data' } },
    } as const;
    const instance = buildInstance('web', { devices, description: 'the shop', placement: { member: 'n2' } });
    await cluster().apply({
      ...instance,
      metadata: { name: 'web', labels: { app: 'shop' }, annotations: { note: 'kept' } },
    });
    await waitUntilReady(cluster(), ['web']);
    await runInside(cluster(), 'web', 'mkdir /contract; echo shop >/etc/hostname');
    const script = cases
      .filter(({ shape }) => Object.keys(shape).length === 0)
      .map((one) => one.script)
      .join('\n');
    for (const directory of ['/contract', '/data']) await runOnDisk('web', directory, script);
    held.disks = await describeDisks('web');
    for (const line of ['user.binary=0x000aff', 'sparse is sparse', 'cap_net_raw'])
      assert(held.disks.root.includes(line), line);
    held.uid = (await cluster().get(instances, 'web')).metadata.uid ?? '';
    await mkdir(place());
    await muster(`backup create nightly ${place()} --member n1`);
    await muster('backup run nightly');
    held.backup = (await cluster().get(backupSchedules, 'nightly')).status?.lastRun?.id ?? '';
  });

  it('refuses to replace an instance that exists, and changes nothing', async () => {
    const { code, stderr } = await tryRestore('--instance web');
    assert.equal(code, 1);
    assert.match(stderr, /instance web already exists; pass --as NEW or --overwrite/);
    assert.equal(await listNames(), 'instance/web storagevolume/data image/busybox');
  });

  it('brings back a deleted instance with its volume, its image and its whole disks', async () => {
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
        spec: {
          image: 'busybox',
          description: 'the shop',
          devices: { eth0: { nic: { hwaddr: nicHwaddr(held.uid, 'eth0') } } },
        },
        status: { state: 'Running', member: 'n2' },
      },
    );
    assert.deepEqual(await describeDisks('web'), held.disks);
    assert.equal(await runInside(cluster(), 'web', 'cat /etc/hostname'), 'shop\n');
    await eventually('the staged images are gone', 30_000, async () =>
      assert.equal(await listNames(), 'instance/web storagevolume/data image/busybox'),
    );
  });

  it('overwrites an instance and its volume, and keeps their former disks', async () => {
    await runInside(cluster(), 'web', 'echo new >/contract/new; echo new >/data/new');
    await cluster().kubectl([
      'patch',
      'instance/web',
      '--type=merge',
      '-p',
      '{"spec":{"description":"changed"}}',
    ]);
    const [, snapshot = ''] = /Snapshot web\.(\S+)/.exec(await restore('--instance web --overwrite')) ?? [];
    assert.deepEqual(await describeDisks('web'), held.disks);
    assert.equal(await runInside(cluster(), 'web', 'cat /etc/hostname'), 'shop\n');
    assert.equal((await cluster().get(instances, 'web')).spec.description, 'the shop');
    await muster(`restore web ${snapshot}`);
    assert.equal(await runInside(cluster(), 'web', 'cat /contract/new'), 'new\n');
    await cluster().kubectl(['delete', 'snapshots,operations', '--all']);
  });

  it('writes as the named user, and reverts an overwrite that is cancelled halfway', async () => {
    await runInside(cluster(), 'web', 'echo newer >/data/new');
    const rights = [
      '--verb=create,get,patch,update',
      '--resource=images,images/content,snapshots,operations,storagevolumes',
    ];
    await cluster().kubectl(['create', 'role', 'almost', ...rights]);
    await cluster().kubectl(['create', 'rolebinding', 'almost', '--role=almost', '--user=eve']);
    const spec = { schedule: 'nightly', of: web, overwrite: true, user: { name: 'eve', groups: [] } };
    assert.match(
      await finish(await request(spec)),
      /^Rejected: .*User "eve" cannot patch resource "instances"/,
    );
    await cluster().kubectl(['create', 'rolebinding', 'all', '--clusterrole=edit', '--user=eve']);
    const name = await request(spec);
    await eventually('the volume is overwritten', 60_000, async () => {
      const { status } = await cluster().get(backupRestores, name);
      assert.match(findCondition(status, 'Ready')?.message ?? '', /^overwriting instance/);
    });
    await cluster().kubectl(['delete', 'backuprestore', name]);
    await waitUntilReady(cluster(), ['web']);
    assert.equal(await runInside(cluster(), 'web', 'cat /contract/new /data/new'), 'new\nnewer\n');
    assert.equal(await listNames(), 'instance/web storagevolume/data image/busybox');
  });

  it('restores a copy on another member, with a volume and a MAC address of its own', async () => {
    assert.match(
      await restore('--instance web --as web2 --target n1'),
      /volume data exists, so its backup is restored as web2-data/,
    );
    const { spec, status } = await cluster().get(instances, 'web2');
    assert.deepEqual(
      [status?.member, spec.devices?.['data']?.disk?.volume, spec.devices?.['eth0']],
      ['n1', 'web2-data', undefined],
    );
    assert.deepEqual(await describeDisks('web2'), held.disks);
  });

  it('restores an isolated instance from a schedule, into a namespace without its image', async () => {
    await cluster().kubectl(['create', 'namespace', 'drill']);
    const name = await request({ schedule: 'nightly', of: web, to: { namespace: 'drill' }, isolated: true });
    assert.equal(await finish(name), 'Succeeded: restored 1 Instance and 1 StorageVolume');
    await cluster().kubectl([
      'wait',
      '--for=condition=Ready',
      'instance/web',
      '-n',
      'drill',
      '--timeout=60s',
    ]);
    const script = 'ls /sys/class/net; cat /data/top/plain';
    assert.equal(
      await runMuster(cluster(), ['exec', '-n', 'drill', 'web', '--', 'sh', '-c', script]),
      'lo\nplain\n',
    );
  });

  it('recreates a deleted namespace with its Secret, its profile and its set', async () => {
    await cluster().kubectl(['create', 'namespace', 'team']);
    await cluster().kubectl(['create', 'secret', 'generic', 'key', '-n', 'team', '--from-literal=KEY=open']);
    await cluster().kubectl([
      'patch',
      'profile/default',
      '-n',
      'team',
      '--type=merge',
      '-p',
      '{"spec":{"envFrom":[{"secretRef":{"name":"key"}}]}}',
    ]);
    await restore('--instance web --as seed --target-project team');
    await cluster().kubectl(['delete', 'instance/seed', '-n', 'team']);
    const spec = { replicas: 1, template: { spec: { image: 'busybox' } } };
    await cluster().apply({
      apiVersion,
      kind: 'InstanceSet',
      metadata: { name: 'app', namespace: 'team' },
      spec,
    });
    const waitForSet = () =>
      cluster().kubectl(['wait', '--for=condition=Ready', 'instanceset/app', '-n', 'team', '--timeout=60s']);
    const run = (script: string) =>
      runMuster(cluster(), ['exec', '-n', 'team', 'app-0', '--', 'sh', '-c', script]);
    await waitForSet();
    await run('echo mine >/state');
    await muster('backup run nightly');
    await cluster().kubectl(['delete', 'namespace', 'team']);
    await restore('--whole-namespace -n team');
    await waitForSet();
    assert.equal(await run('cat /state; echo $KEY'), 'mine\nopen\n');
    await eventually('the staged images are gone', 30_000, async () =>
      assert.equal(await listNames('team'), 'instance/app-0 storagevolume/data image/busybox'),
    );
  });
});
