import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { findCondition } from '../../../src/api/conditions.ts';
import { backupRestores, instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { readDataDirFreeBytes } from '../../../src/daemon/backup/read-data-dir-free-bytes.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { cases, describeTree } from '../../support/contracts/whole-disk-contract.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';
import { runInside } from '../../support/workloads/moves.ts';
import { useBackedUpInstance } from '../../support/workloads/restores.ts';

const apiVersion = 'muster.dev/v1alpha1';
const web = { kind: 'Instance', namespace: 'default', name: 'web' } as const;
const neverAborted = new AbortController().signal;

describe('long: restoring into the running cluster', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test continues from the previous one
  const cluster = useTestCluster({ name: 'reover', members: 2, prepare: applyImage });
  const { held, muster, restore, tryRestore, request, finish, listNames, runOnDisk, describeDisks } =
    useBackedUpInstance(cluster);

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

  it('checks for free space before restoring', async () => {
    const endpoint = readKubeconfig(path.join(cluster().directory, 'kubeconfig'));
    assert((await readDataDirFreeBytes(endpoint, neverAborted)) > 1024 ** 2);
    await muster('storage create small btrfs size=256MiB');
    await cluster().kubectl(['wait', '--for=condition=Ready', 'storagepool/small', '--timeout=60s']);
    await runInside(cluster(), 'web2', 'dd if=/dev/urandom of=/large bs=1M count=260');
    await muster('backup run nightly');
    const before = await eventually("the backup's snapshots are gone", 60_000, async () => {
      const names = await listNames();
      assert.doesNotMatch(names, /backup-tmp/);
      return names;
    });
    const { stderr } = await tryRestore('--instance web2 --as web3 --storage small');
    assert.match(stderr, /not enough space in pool small on n1: 2\d\d\S* ?MiB needed/);
    assert.equal(await listNames(), before);
    await cluster().kubectl(['delete', 'instance/web2']);
  });

  it('restores a volume to another pool, and over one that no instance uses', async () => {
    await restore('--volume data --as spare --storage small');
    assert.equal((await cluster().get(storageVolumes, 'spare')).spec.pool, 'small');
    assert.match(
      await restore('--volume data --as spare --overwrite'),
      /kept as Snapshot volume-spare\.before-restore-/,
    );
    assert.match(
      (await tryRestore('--volume data --overwrite')).stderr,
      /instance web uses it; stop that first/,
    );
  });

  it('removes what it has created if the member refuses the instance', async () => {
    const before = await listNames();
    const nested = '{"spec":{"security":{"nesting":true}}}';
    await cluster().kubectl(['create', 'namespace', 'plain']);
    await cluster().kubectl(['patch', 'profile/default', '-n', 'plain', '--type=merge', '-p', nested]);
    assert.match(
      (await tryRestore('--instance web --target-project plain')).stderr,
      /the restore failed: web: .*nesting/,
    );
    assert.deepEqual([await listNames('plain'), await listNames()], ['', before]);
  });

  it('preserves all disk content of a privileged container, also when overwriting it', async () => {
    const hostAccess = [{ instances: ['default/root'], privileged: true }];
    await cluster().kubectl([
      'patch',
      'cluster/cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { hostAccess } }),
    ]);
    await cluster().apply(buildInstance('root', { security: { privileged: true } }));
    await waitUntilReady(cluster(), ['root']);
    await runInside(cluster(), 'root', 'mkdir /contract');
    await runOnDisk('root', '/contract', cases.find(({ isPrivileged }) => isPrivileged)?.script ?? 'false');
    const expected = await runOnDisk('root', '/contract', describeTree);
    assert.match(expected, /trusted\.note/);
    await muster('backup run nightly');
    await muster('delete root --force');
    for (const flags of ['--instance root', '--instance root --overwrite']) {
      await restore(flags);
      assert.equal(await runOnDisk('root', '/contract', describeTree), expected);
    }
  });

  it('restores a downloaded image without its remote, and keeps its source', async () => {
    const source = { remote: 'gone', alias: 'busybox' };
    const spec = { source: { ...source, file: null, member: null }, digest: null, cached: true };
    await cluster().kubectl(['patch', 'image/busybox', '--type=merge', '-p', JSON.stringify({ spec })]);
    await muster('backup run nightly');
    await cluster().kubectl(['create', 'namespace', 'fresh']);
    await restore('--instance web --target-project fresh');
    await cluster().kubectl([
      'wait',
      '--for=condition=Ready',
      '-n',
      'fresh',
      'image/busybox',
      'instance/web',
    ]);
    const restored = await cluster().kubectl([
      'get',
      'image/busybox',
      '-n',
      'fresh',
      '-o',
      'jsonpath={.spec}',
    ]);
    assert.deepEqual(JSON.parse(restored), { source, cached: true });
  });

  it('starts again after its member was killed', async () => {
    const name = await request({ schedule: 'nightly', of: web, to: { name: 'web4' } });
    await eventually('its volume exists', 60_000, () => cluster().get(storageVolumes, 'web4-data'));
    await cluster().kill(cluster().lab.member(1));
    await cluster().lab.start(cluster().lab.member(1));
    assert.match(await finish(name), /^Succeeded/);
    assert.equal((await cluster().get(backupRestores, name)).status?.attempts, 2);
    await waitUntilReady(cluster(), ['web4']);
    assert.deepEqual(await describeDisks('web4'), held.disks);
    assert.equal((await cluster().get(instances, 'web4')).spec.devices?.['data']?.disk?.volume, 'web4-data');
    // The state of a member that was killed after it had started the instance.
    await cluster().kubectl([
      'patch',
      'backuprestore',
      name,
      '--subresource=status',
      '--type=merge',
      '-p',
      '{"status":{"phase":"Running","conditions":null}}',
    ]);
    assert.match(await finish(name), /^NotStarted/);
    assert.deepEqual(await describeDisks('web4'), held.disks);
  });

  it('refuses to overwrite a disk that was replaced after the request', async () => {
    const spec = { schedule: 'nightly', of: web, to: { name: 'web4' }, overwrite: true, diskID: 'earlier' };
    assert.match(await finish(await request(spec)), /^Rejected: the disk of web4 was replaced/);
  });
});

describe('long: restoring a virtual machine into the running cluster', function () {
  this.timeout(3 * bootMs);
  const cluster = useTestCluster({ name: 'reinvm', members: 1, prepare: importMachineImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const vm = driveMachine(cluster, 'vm');

  it('brings back a deleted VM with its block volume, and overwrites it', async () => {
    const place = path.join(cluster().directory, 'backups');
    await mkdir(place);
    await muster('storage volume create local disk --type block size=16MiB');
    const devices = { disk: { type: 'disk', disk: { pool: 'local', volume: 'disk' } } } as const;
    const spec = {
      type: 'virtual-machine',
      image: 'guest',
      resources: { memory: '256MiB' },
      devices,
    } as const;
    await cluster().apply(buildInstance('vm', spec));
    const drive = '/dev/sdb';
    const untilAttached = () => vm.untilReady().then(() => vm.untilTrue(`test -b ${drive}`));
    const write = (word: string) => vm.sh(`echo ${word} >/root/word; echo ${word} >${drive}; sync`);
    const read = () => vm.sh(`cat /root/word; head -c 5 ${drive}; cat /sys/class/net/eth0/address`);
    await untilAttached();
    await write('kept');
    const expected = await read();
    assert.match(expected, /^kept\nkept\n/);
    await muster(`backup create nightly ${place} --member n1 --encryption none`);
    await muster('backup run nightly');
    await muster('delete vm --force');
    await cluster().kubectl(['delete', 'storagevolume/disk']);
    await muster(`backup restore ${place} --instance vm`);
    await untilAttached();
    assert.equal(await read(), expected);
    await write('lost');
    await muster(`backup restore ${place} --instance vm --overwrite`);
    await untilAttached();
    assert.equal(await read(), expected);
  });
});
