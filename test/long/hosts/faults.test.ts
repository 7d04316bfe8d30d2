import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { images, instances, networks, storagePools } from '../../../src/api/generated/resources.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { Reconcilable } from '../../../src/hostagent/shared/agent-tools.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { fillDisk, freeDisk, mountSmallDisk } from '../../support/disks/small-disk.ts';
import { eventually } from '../../support/eventually.ts';
import { addressOf, applyImage, buildImage, buildInstance } from '../../support/workloads/instances.ts';

// What fails is tried again at least once a minute.
const waitMs = 90_000;

/** Each case takes away the cause and nothing else: the object that failed is never touched again. */
describe('long: a fault is reported, leaves no partial state, and clears when its cause is fixed', function () {
  this.timeout(4 * waitMs);
  const open = useTestCluster({
    name: 'causes',
    hasTrash: false,
    members: 2,
    prepare: applyImage,
    // With mounts of its own, so that a tool can be taken from it alone.
    runtime: ({ name }) => (name === 'n2' ? { launcher: ['unshare', '--mount'] } : undefined),
  });
  const at = (member: number, ...parts: readonly string[]): string =>
    path.join(open().lab.member(member).dataDirectory, ...parts);
  const apply = ({ apiVersion, kind }: Resource<Reconcilable>, name: string, spec: object) =>
    open().apply({ apiVersion, kind, metadata: { name }, spec });
  const launch = (name: string, spec: object) =>
    open().apply(buildInstance(name, { placement: { member: 'n1' }, ...spec }));
  const inPool = (pool: string) => ({ devices: { root: { type: 'disk', disk: { path: '/', pool } } } });

  const until = (resource: Resource<Reconcilable>, name: string, status: string, message: RegExp) =>
    eventually(`Ready=${status} of ${name}`, waitMs, async () => {
      const ready = findCondition((await open().get(resource, name)).status, 'Ready');
      assert.equal(ready?.status, status, JSON.stringify(ready));
      assert.match(ready.message, message);
    });
  const untilTold = (resource: Resource<Reconcilable>, name: string, message: RegExp) =>
    until(resource, name, 'False', message);
  const untilReady = (resource: Resource<Reconcilable>, name: string) => until(resource, name, 'True', /^/);
  /** Between two tries, that is. */
  const assertHolds = (directory: string, want: readonly string[]) =>
    eventually(`tidy ${directory}`, waitMs, async () => {
      assert.deepEqual(await readdir(directory), want);
    });
  const assertNotMade = (name: string): void => {
    const entries = [
      ...readdirSync(at(1, 'instances')),
      ...readdirSync(at(1, 'pools', 'local', 'instances')),
    ];
    assert.deepEqual(
      entries.filter((entry) => entry.includes(`_${name}`)),
      [],
    );
  };

  /** Busybox under another digest: xz allows zeros after its stream, four at a time. */
  const varyImage = (variant: number): Buffer =>
    Buffer.concat([readFileSync(at(1, 'import', 'default', 'busybox.tar.xz')), Buffer.alloc(4 * variant)]);
  const offer = (member: number, file: string, content: Buffer | string): void => {
    writeFileSync(at(member, 'import', file), content);
    renameSync(at(member, 'import', file), at(member, 'import', 'default', file));
  };

  it('reports a full disk', async () => {
    const disk = path.join(open().directory, 'small');
    await using _disk = { [Symbol.asyncDispose]: await mountSmallDisk(disk, 32) };
    await runCommand('chmod', ['711', disk]);
    const source = path.join(disk, 'pool');
    await apply(storagePools, 'small', {
      driver: 'dir',
      dir: { requiresSource: false },
      members: [{ name: 'n1', source }],
    });
    await untilReady(storagePools, 'small');
    await fillDisk(disk, 1);
    await launch('big', inPool('small'));
    await untilTold(instances, 'big', /NoSpace/);
    await assertHolds(path.join(source, 'instances'), []);
    assertNotMade('big');
    await freeDisk(disk);
    await untilReady(instances, 'big');
    await runMuster(open(), ['delete', '--force', '--purge', 'big']);
    await open().kubectl(['delete', 'storagepool/small']);
  });

  it('reports a missing tool', async () => {
    const { pid } = await open().pidOf(open().lab.member(2));
    const there = (...command: readonly string[]) =>
      runCommand('nsenter', ['-t', `${pid}`, '-m', ...command]);
    const tool = (await runCommand('sh', ['-c', 'realpath "$(command -v mkfs.btrfs)"'])).trim();
    const directory = path.dirname(tool);
    const cover = path.join(open().directory, 'cover');
    mkdirSync(cover);
    await there('mount', '-t', 'tmpfs', 'tmpfs', cover);
    // Such a node hides the file of its name in the layer below.
    await there('mknod', path.join(cover, path.basename(tool)), 'c', '0', '0');
    await there('mount', '-t', 'overlay', '-o', `lowerdir=${cover}:${directory}`, 'overlay', directory);
    const before = readdirSync(at(2, 'pools'));
    await apply(storagePools, 'fast', { driver: 'btrfs', size: '256MiB' });
    await untilTold(storagePools, 'fast', /n2: .*mkfs\.btrfs.*not found/);
    await assertHolds(at(2, 'pools'), before);
    await there('umount', '--lazy', directory, cover);
    await untilReady(storagePools, 'fast');
    await open().kubectl(['delete', 'storagepool/fast']);
  });

  it('reports a name clash', async () => {
    const run = async (line: string) => (await open().onHost(open().lab.member(1), line.split(' '))).stdout;
    await run('ip link add office type bridge');
    const before = await run('ip address show office');
    await apply(networks, 'office', { type: 'bridge' });
    await untilTold(networks, 'office', /n1: .*office/);
    assert.equal(await run('ip address show office'), before);
    assert.doesNotMatch(await run('nft list tables'), /office/);
    await run('ip link delete office');
    await untilReady(networks, 'office');
  });

  it('reports a bad image', async () => {
    const before = readdirSync(at(1, 'images'));
    offer(1, 'bad.tar.xz', varyImage(0).subarray(0, 100));
    await open().apply(buildImage('bad', { source: { file: 'bad.tar.xz', member: 'n1' } }));
    await launch('patient', { image: 'bad' });
    await untilTold(images, 'bad', /bad\.tar\.xz|metadata\.yaml/);
    await untilTold(instances, 'patient', /image "?bad/);
    await assertHolds(at(1, 'images'), before);
    assertNotMade('patient');
    offer(1, 'bad.tar.xz', varyImage(1));
    await untilReady(instances, 'patient');
  });

  it('reports a wrong digest', async () => {
    const before = readdirSync(at(1, 'images'));
    const digest = `sha256:${createHash('sha256').update(varyImage(2)).digest('hex')}`;
    offer(1, 'pinned.tar.xz', varyImage(3));
    await open().apply(buildImage('pinned', { digest, source: { file: 'pinned.tar.xz', member: 'n1' } }));
    await untilTold(images, 'pinned', new RegExp(digest));
    await assertHolds(at(1, 'images'), before);
    offer(1, 'pinned.tar.xz', varyImage(2));
    await untilReady(images, 'pinned');
  });

  it('reports a duplicate address', async () => {
    const gateway = (await open().get(networks, 'musterbr0')).status?.ipv4Address ?? '';
    const lent = (await open().list(instances)).flatMap(({ status }) => status?.addresses ?? []);
    const ipv4Address = ['7', '8']
      .map((last) => gateway.replace(/\d+\/\d+$/, last))
      .find((one) => lent.every(({ address }) => address !== one));
    const spec = { devices: { eth0: { type: 'nic', nic: { network: 'musterbr0', ipv4Address } } } };
    await launch('first', spec);
    await untilReady(instances, 'first');
    await launch('second', spec);
    await untilTold(instances, 'second', new RegExp(ipv4Address ?? ''));
    assertNotMade('second');
    await open().kubectl(['delete', 'instance/first']);
    await untilReady(instances, 'second');
    assert.equal(addressOf(await open().get(instances, 'second')), ipv4Address);
  });

  it('reports a broken pool', async () => {
    const source = at(1, 'pools', 'local');
    {
      await using _cover = { [Symbol.asyncDispose]: await mountSmallDisk(source, 32) };
      await launch('homeless', {});
      await untilTold(instances, 'homeless', /pool "?local/);
      await untilTold(storagePools, 'local', /n1: .*check that its disk is mounted/);
      await assertHolds(source, []);
    }
    await untilReady(storagePools, 'local');
    await untilReady(instances, 'homeless');
  });

  it('reports a lost peer', async () => {
    const holder = open().lab.member(2);
    const before = readdirSync(at(1, 'images'));
    await open().kubectl([
      'patch',
      'cluster/cluster',
      '--type=merge',
      '-p={"spec":{"imagesMinimalReplica":1}}',
    ]);
    offer(2, 'rare.tar.xz', varyImage(4));
    await open().apply(buildImage('rare', { source: { file: 'rare.tar.xz', member: 'n2' } }));
    await untilReady(images, 'rare');
    await open().kill(holder);
    await launch('lonely', { image: 'rare' });
    await untilTold(instances, 'lonely', /rare.*n2/);
    await assertHolds(at(1, 'images'), before);
    assertNotMade('lonely');
    await open().lab.start(holder);
    await untilReady(instances, 'lonely');
  });
});
