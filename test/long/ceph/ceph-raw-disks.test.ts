import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { storagePools } from '../../../src/api/generated/resources.ts';
import { testUsers } from '../../support/ceph/ceph-users.ts';
import { startCeph, type TestCeph } from '../../support/ceph/ceph.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { bootMs, driveMachine } from '../../support/workloads/machines.ts';

const mib = 1024 ** 2;

// The VM runs only its firmware: these cases are about what the member does with its disk.
describe('long: the raw disks of a VM on Ceph', function () {
  this.timeout(2 * bootMs);
  let ceph: TestCeph;
  const cluster = useTestCluster({
    name: 'cephraw',
    members: 1,
    async prepare(own) {
      ceph = await startCeph({ name: 'cephraw', address: `${describeNetwork(own.lab.spec)}.1`, osds: 1 });
      const { apiVersion, kind } = storagePools;
      const login = { configFile: ceph.configFile, user: testUsers.ceph, client: 'Userspace' };
      await own.apply({
        apiVersion,
        kind,
        metadata: { name: 'common' },
        spec: { driver: 'ceph', ceph: login },
      });
      await own.kubectl(['wait', '--for=condition=Ready', 'storagepool/common', '--timeout=60s']);
    },
  });
  after(() => ceph.remove());
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const fileOf = (name: string): string => path.join(cluster().directory, name);

  /** Reads the RBD image directly. */
  async function readRawDisk(owner: string): Promise<string> {
    const { uid = '' } = (await cluster().get(storagePools, 'common')).metadata;
    const rbd = (...words: string[]) =>
      ceph.run('rbd', '--pool=common', `--namespace=muster-${uid}`, ...words);
    const [image] =
      new RegExp(`^\\S*_${owner}_\\w+\\.raw$`, 'm').exec(await rbd('ls')) ??
      assert.fail(`${owner} has no raw disk`);
    const size = /"size":(\d+)/.exec(await rbd('info', '--format=json', image))?.[1];
    const copy = fileOf(crypto.randomUUID());
    await rbd('export', '--no-progress', image, copy);
    return `${Number(size) / mib} MiB, ${(await readFile(copy, 'latin1')).slice(mib, mib + 6).replaceAll('\0', '')}`;
  }
  const untilHolds = (owner: string, wanted: string) =>
    eventually(`the disk of ${owner}`, bootMs, async () => assert.equal(await readRawDisk(owner), wanted));

  it('runs on RBD images for its root disk and its block volume, and grows while it runs', async () => {
    const image = Buffer.alloc(2 * mib);
    image.writeUInt16BE(0x55aa, 510);
    image.write('letter', mib);
    await writeFile(fileOf('tiny.raw'), image);
    await muster(`image import --vm ${fileOf('tiny.raw')} --alias tiny`);
    await muster('volume create common data size=4MiB --type block');
    await muster(
      'launch tiny vm --vm --no-wait -c limits.memory=128MiB -d root,pool=common,size=8MiB -d data,type=disk,volume=data',
    );
    const vm = driveMachine(cluster, 'vm');
    const { status } = await vm.until('runs', ({ state }) => state === 'Running');
    assert.deepEqual([await readRawDisk('vm'), await readRawDisk('data')], ['8 MiB, letter', '4 MiB, ']);
    await muster('config device set vm root size=12MiB');
    await untilHolds('vm', '12 MiB, letter');
    await muster('config device remove vm data');
    await vm.until('still runs', ({ pid }) => pid === status?.pid);
  });

  it('is exported and imported', async () => {
    await muster(`export vm ${fileOf('vm.tar')}`);
    await muster(`import ${fileOf('vm.tar')} imported -d eth0,hwaddr=00:16:3e:00:00:07`);
    await untilHolds('imported', '12 MiB, letter');
  });

  it('is published, and the image is launched', async () => {
    await muster('publish vm --alias again');
    await muster('create again published --vm -d root,pool=common,size=12MiB');
    await untilHolds('published', '12 MiB, letter');
  });

  it('is copied to a dir pool and back', async () => {
    await muster('stop vm --force');
    await muster('copy vm file --storage local');
    await muster('copy file back --storage common');
    await untilHolds('back', '12 MiB, letter');
  });

  it('is backed up and restored', async () => {
    await muster('delete imported published file back --force');
    await mkdir(fileOf('backups'));
    await muster(`backup create nightly ${fileOf('backups')} --member n1 --key-file ${fileOf('key')}`);
    await muster('backup run nightly');
    await muster(
      `backup restore ${fileOf('backups')} --key-file ${fileOf('key')} --instance vm --as restored`,
    );
    await untilHolds('restored', '12 MiB, letter');
  });
});
