import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  rmdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import type { InstanceObservation, RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import { readLxcState, writeLxcState } from '../../../src/hostagent/instance/lxc/lxc-state.ts';
import type { NetworkSpec } from '../../../src/hostagent/network/driver.ts';
import { gatewayHwaddr } from '../../../src/hostagent/shared/network-names.ts';
import { planNetwork } from '../../../src/hostagent/network/plan.ts';
import type { PoolRef } from '../../../src/hostagent/storage/driver.ts';
import { describeInstanceDriver, testNic } from '../../support/contracts/instance-driver-contract.ts';
import { describeNetworkDriver } from '../../support/contracts/network-driver-contract.ts';
import { describeStorageDriver } from '../../support/contracts/storage-driver-contract.ts';
import { readCgroupFile } from '../../support/host/cgroup-file.ts';
import { createTestHost, eventually, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;
const digest = `sha256:${'0'.repeat(64)}`;

function isPlugged({ pid }: InstanceObservation): boolean {
  return readFileSync(`/proc/${pid ?? 0}/net/dev`, 'utf8').includes(`${testNic.spec.name}:`);
}

describe('host: hostagent drivers', function () {
  this.timeout(60_000);
  let world: { readonly test: TestHost; readonly broker: CommandBroker; readonly host: Host } | undefined;
  const open = () => {
    assert(world !== undefined);
    return world;
  };
  const openHost = (): Promise<Host> => {
    const { broker, test } = open();
    const commands = test.inside(broker);
    return createHost({ commands, clock: systemClock, dataDir: test.dataDir });
  };
  const volumeImage = () => ({ path: open().test.image, compression: 'xz' }) as const;
  const fromImage = () => ({ kind: 'image', digest, image: volumeImage() }) as const;

  before(async () => {
    const broker = createCommandBroker(silentLogger);
    const test = await createTestHost('drivers');
    world = { test, broker, host: undefined as unknown as Host };
    world = { test, broker, host: await openHost() };
  });

  after(() => {
    const { broker, test } = open();
    broker.close();
    test.dispose();
  });

  describeStorageDriver('dir', () => ({
    driver: open().host.storage.dir,
    pool: { name: 'default', uid: 'p1', source: join(open().host.places.pools, 'default') },
    image: volumeImage(),
  }));

  const fast = (): PoolRef => ({
    name: 'fast',
    uid: '5b2f6c1e-0c4e-4e0e-9d5c-2f1f3f6a7b01',
    source: join(open().host.places.pools, 'fast.img'),
  });
  describeStorageDriver('btrfs', () => ({
    driver: open().host.storage.btrfs,
    pool: fast(),
    image: volumeImage(),
  }));

  it("dir makes the container's ID range the owner of a volume", async () => {
    const { host } = open();
    const pool: PoolRef = { name: 'owners', uid: 'p2', source: join(host.places.pools, 'owners') };
    const volume = { name: 'default_web_1', from: fromImage() };
    await host.storage.dir.apply(pool, { action: 'createPool' }, signal);
    await host.storage.dir.apply(pool, { action: 'createVolume', volume }, signal);
    const [made] = (await host.storage.dir.observe(pool, signal)).volumes;
    assert(statSync(join(made?.rootfs ?? '', 'bin', 'busybox')).uid >= 65_536);
    await host.storage.dir.apply(pool, { action: 'deleteVolume', name: volume.name }, signal);
    await host.storage.dir.apply(pool, { action: 'deletePool' }, signal);
  });

  for (const name of ['dir', 'btrfs'] as const) {
    it(`${name} keeps the owners and special files of a squashfs, or refuses it`, async () => {
      const { host, test } = open();
      const source = join(host.places.pools, name === 'dir' ? 'whole' : 'whole.img');
      const pool: PoolRef = { name: 'whole', uid: crypto.randomUUID(), source };
      const driver = host.storage[name];
      await driver.apply(pool, { action: 'createPool', sizeBytes: 256 * 1024 * 1024 }, signal);
      const describeFile =
        'cd "$0"; stat -c "%a %F" f; getfattr -d -m trusted f; echo $(($(stat -c %u f) - $(stat -c %u .)))';
      for (const [index, [script, shape]] of (
        [
          ['touch f; chown 200000 f; chmod 4755 f', { idCount: 300_000 }],
          ['touch f; setfattr -n trusted.note -v hi f', { isShared: true }],
          ['mknod f c 1 3', { isShared: true }],
        ] as const
      ).entries()) {
        const tree = join(test.dataDir, `${name}-whole-${index}`);
        const path = `${tree}.squashfs`;
        test.run(
          'sh',
          '-ec',
          `mkdir "$0"; cd "$0"; ${script}; mksquashfs . "$1" -quiet -no-progress`,
          tree,
          path,
        );
        const image = { path, compression: 'squashfs', isBare: true, isTrusted: true } as const;
        const volume = { name: 'default_web_1', from: { kind: 'image', digest, image } } as const;
        await assert.rejects(driver.apply(pool, { action: 'createVolume', volume }, signal), {
          code: 'NotSupported',
          message: /cannot unpack the archive/,
        });
        await driver.apply(pool, { action: 'createVolume', volume: { ...volume, ...shape } }, signal);
        const [made] = (await driver.observe(pool, signal)).volumes;
        assert.equal(
          test.run('sh', '-c', describeFile, made?.rootfs ?? ''),
          test.run('sh', '-c', describeFile, tree),
        );
        await driver.apply(pool, { action: 'deleteVolume', name: volume.name }, signal);
      }
      const path = join(test.dataDir, `${name}-whole-damaged.squashfs`);
      const damage =
        'mkdir "$0.d"; seq 99999 >"$0.d/f"; mksquashfs "$0.d" "$0" -quiet -no-progress; dd if=/dev/zero of="$0" bs=1 seek=500 count=500 conv=notrunc status=none';
      test.run('sh', '-ec', damage, path);
      const from = { kind: 'image', digest, image: { path, compression: 'squashfs', isBare: true } } as const;
      await assert.rejects(
        driver.apply(pool, { action: 'createVolume', volume: { name: 'default_web_1', from } }, signal),
      );
      await driver.apply(pool, { action: 'deletePool' }, signal);
    });

    it(`${name} makes a volume of a root file system that is a squashfs`, async () => {
      const { host, test } = open();
      const tree = join(test.dataDir, `${name}-tree`);
      mkdirSync(tree);
      test.run('tar', '--extract', `--file=${test.image}`, `--directory=${tree}`);
      // As nearly every distribution has it, and nobody may make in a user namespace.
      test.run('mknod', join(tree, 'rootfs', 'dev', 'null'), 'c', '1', '3');
      test.run('setfattr', '-n', 'security.ima', '-v', 'label', join(tree, 'rootfs', 'bin', 'busybox'));
      writeFileSync(join(tree, 'rootfs', 'etc', 'hostname'), 'builder');
      const path = join(test.dataDir, `${name}.squashfs`);
      test.run('mksquashfs', join(tree, 'rootfs'), path, '-quiet', '-no-progress');
      const source = join(host.places.pools, name === 'dir' ? 'squash' : 'squash.img');
      const pool: PoolRef = { name: 'squash', uid: crypto.randomUUID(), source };
      const driver = host.storage[name];
      const from = { kind: 'image', digest, image: { path, compression: 'squashfs', isBare: true } } as const;
      await driver.apply(pool, { action: 'createPool', sizeBytes: 256 * 1024 * 1024 }, signal);
      await driver.apply(pool, { action: 'createVolume', volume: { name: 'default_web_1', from } }, signal);
      const [made] = (await driver.observe(pool, signal)).volumes;
      const rootfs = made?.rootfs ?? '';
      assert.deepEqual(readdirSync(rootfs).toSorted(), readdirSync(join(tree, 'rootfs')).toSorted());
      assert.deepEqual([readdirSync(join(rootfs, 'dev')), readdirSync(join(rootfs, 'root'))], [[], []]);
      assert(!existsSync(join(rootfs, 'etc', 'hostname')));
      assert.equal(statSync(join(rootfs, 'bin', 'busybox')).uid, statSync(rootfs).uid);

      // And back: whoever packs it sees the owners as they are inside.
      const snapshot = { volume: 'default_web_1', snapshot: 's' };
      const root = statSync(rootfs).uid;
      const ofRoot = root === 0 ? [] : ['-n', `${root}`];
      test.run('setcap', ...ofRoot, 'cap_net_raw+ep', join(rootfs, 'bin', 'busybox'));
      await driver.apply(pool, { action: 'createSnapshot', ...snapshot }, signal);
      const packed = await buffer((await driver.pack?.(pool, snapshot, signal)) ?? Readable.from([]));
      assert(gunzipSync(packed).includes('SCHILY.xattr.security.capability'));
      const archive = join(test.dataDir, `${name}.tar.gz`);
      writeFileSync(archive, packed);
      const listed = test.run('tar', '--list', '-v', '--numeric-owner', `--file=${archive}`);
      assert.match(listed, /^-rwxr-xr-x +0\/0 .* \.\/bin\/busybox\n/m);

      // One that was taken elsewhere takes the place of what is there.
      writeFileSync(join(rootfs, 'root', 'letter'), 'written since');
      const imported = { volume: 'default_web_1', snapshot: 'imported' };
      await driver.apply(pool, { action: 'createSnapshot', ...imported, from }, signal);
      await driver.apply(pool, { action: 'restoreSnapshot', ...imported }, signal);
      assert.deepEqual(readdirSync(join(rootfs, 'root')), []);
      assert.equal(statSync(rootfs).uid, root);

      // Of a container whose root is that of the host, which neither unpacks nor packs it.
      const privileged = { name: 'default_host_1', from, isShared: true } as const;
      const ofHost = { volume: privileged.name, snapshot: 's' };
      await driver.apply(pool, { action: 'createVolume', volume: privileged }, signal);
      await driver.apply(pool, { action: 'createSnapshot', ...ofHost }, signal);
      const { volumes } = await driver.observe(pool, signal);
      const found = volumes.find(({ name: volume }) => volume === privileged.name)?.rootfs ?? '';
      assert.equal(statSync(join(found, 'bin', 'busybox')).uid, 0);
      writeFileSync(archive, await buffer((await driver.pack?.(pool, ofHost, signal)) ?? Readable.from([])));
      assert.equal(test.run('tar', '--list', '-v', '--numeric-owner', `--file=${archive}`), listed);
      await driver.apply(pool, { action: 'deleteVolume', name: privileged.name }, signal);
      await driver.apply(pool, { action: 'deleteVolume', name: 'default_web_1' }, signal);
      await driver.apply(pool, { action: 'deletePool' }, signal);
    });
  }

  it("dir ignores the owner that an image sets on the volume's directory", async () => {
    const { host, test } = open();
    const tree = join(test.dataDir, 'tree');
    mkdirSync(join(tree, 'rootfs'), { recursive: true });
    test.run('chown', '5:5', tree);
    test.run('chmod', '777', tree);
    const path = join(test.dataDir, 'tree.tar');
    test.run('tar', '--create', `--file=${path}`, `--directory=${tree}`, '.');
    const pool: PoolRef = { name: 'folders', uid: 'p5', source: join(host.places.pools, 'folders') };
    const from = { kind: 'image', digest, image: { path, compression: 'none' } } as const;
    const volume = { name: 'default_web_1', from };
    await host.storage.dir.apply(pool, { action: 'createPool' }, signal);
    await host.storage.dir.apply(pool, { action: 'createVolume', volume }, signal);
    const directory = statSync(join(pool.source, 'instances', volume.name));
    const [, base = ''] = /^root:(\d+):/m.exec(readFileSync('/etc/subuid', 'utf8')) ?? [];
    const offset = directory.uid - Number(base);
    assert(offset > 0 && offset % 65_536 === 0, `it belongs to ${directory.uid}: its container gets all ids`);
    assert.deepEqual([directory.gid, directory.mode & 0o777], [directory.uid, 0o700]);
    await host.storage.dir.apply(pool, { action: 'deleteVolume', name: volume.name }, signal);
    await host.storage.dir.apply(pool, { action: 'deletePool' }, signal);
  });

  it('dir refuses a directory that is not empty', async () => {
    const { host, test } = open();
    const source = join(test.dataDir, 'mine');
    mkdirSync(source);
    writeFileSync(join(source, 'letter.txt'), 'keep me');
    const pool: PoolRef = { name: 'mine', uid: 'p3', source };
    await assert.rejects(host.storage.dir.apply(pool, { action: 'createPool' }, signal), (error) =>
      isHostError(error, 'InUse'),
    );
    assert.equal(readFileSync(join(source, 'letter.txt'), 'utf8'), 'keep me');
  });

  it('dir removes the leftovers of an interrupted step', async () => {
    const { host } = open();
    const pool: PoolRef = { name: 'cut', uid: 'p4', source: join(host.places.pools, 'cut') };
    await host.storage.dir.apply(pool, { action: 'createPool' }, signal);
    mkdirSync(join(pool.source, 'instances', '.new-default_web_1'));
    assert.equal((await host.storage.dir.observe(pool, signal)).hasLeftovers, true);
    await host.storage.dir.apply(pool, { action: 'removeLeftovers' }, signal);
    assert.deepEqual(await host.storage.dir.observe(pool, signal), {
      exists: true,
      volumes: [],
      snapshots: [],
      images: [],
      hasLeftovers: false,
    });
    await host.storage.dir.apply(pool, { action: 'deletePool' }, signal);
  });

  const network: NetworkSpec = {
    name: 'muster0',
    uid: 'n1',
    interface: 'muster0',
    hwaddr: gatewayHwaddr('n1'),
    mtu: 1_500,
    ipv4: { address: '10.98.1.1/24', hasNat: true, hasDhcp: true, dhcpRanges: [], dhcpExpirySeconds: 3_600 },
    ipv6: { address: 'fd42:98::1/64', hasNat: true, hasDhcp: true },
    dns: { domain: 'muster', hasNames: true },
    externalInterfaces: [],
    takenInterfaces: [],
  };
  describeNetworkDriver('bridge', () => ({
    driver: open().host.networks.bridge,
    spec: network,
    killService() {
      const pid = readFileSync(join(open().host.places.networks, 'muster0', 'dnsmasq.pid'), 'utf8').trim();
      execFileSync('kill', ['-9', pid]);
    },
    reopen: () => open().host.networks.bridge,
  }));

  it('bridge does not touch an interface that Muster did not create', async () => {
    const { host, test } = open();
    test.run('ip', 'link', 'add', 'dev', 'theirs0', 'type', 'bridge');
    const theirs = { ...network, name: 'theirs0', uid: 'n2', interface: 'theirs0' };
    const { bridge } = host.networks;
    const [first] = planNetwork(theirs, bridge.render(theirs), await bridge.observe(theirs, signal));
    assert(first !== undefined);
    await assert.rejects(bridge.apply(theirs, first, signal), (error) => isHostError(error, 'InUse'));
    await bridge.apply(theirs, { action: 'deleteNetwork' }, signal);
    assert.match(test.run('ip', '-br', 'link'), /^theirs0 /m);
    test.run('ip', 'link', 'delete', 'dev', 'theirs0');
  });

  it('bridge finds and removes the rules of a NIC whose DHCP entry was never written', async () => {
    const { host } = open();
    const { bridge } = host.networks;
    const spec = { ...network, name: 'crash0', uid: 'n4', interface: 'crash0' };
    // A barred NIC gets only rules, which is also what a crash between the two writes leaves.
    const nic = { id: 'mv2', hwaddr: '00:16:3e:00:00:03', isUnfiltered: false, isBarred: true };
    await bridge.apply(spec, { action: 'putHost', host: nic, network: spec }, signal);
    assert.deepEqual((await bridge.observe(spec, signal)).hostIds, ['mv2']);
    assert.deepEqual((await bridge.observe(network, signal)).hostIds, []);
    await bridge.apply(spec, { action: 'removeHost', id: 'mv2' }, signal);
    assert.throws(() => readFileSync(join(host.places.ports, 'mv2')), /ENOENT/);
    await bridge.apply(spec, { action: 'deleteNetwork' }, signal);
  });

  it('bridge releases an external interface that is removed from its spec', async () => {
    const { host, test } = open();
    const { bridge } = host.networks;
    test.run('ip', 'link', 'add', 'dev', 'uplink1', 'type', 'veth', 'peer', 'name', 'uplink2');
    const taken = { takenInterfaces: ['uplink1'] };
    const joined = { ...network, ...taken, name: 'joined0', uid: 'n3', interface: 'joined0' };
    const converge = async (externalInterfaces: readonly string[]): Promise<string> => {
      const spec = { ...joined, externalInterfaces };
      const steps = planNetwork(spec, bridge.render(spec), await bridge.observe(spec, signal));
      for (const step of steps) await bridge.apply(spec, step, signal);
      return test.run('ip', '-br', 'link', 'show', 'master', 'joined0');
    };
    assert.match(await converge(['uplink1']), /^uplink1@/);
    assert.equal(await converge([]), '');
    await bridge.apply(joined, { action: 'deleteNetwork' }, signal);
    test.run('ip', 'link', 'delete', 'dev', 'uplink1');
  });

  describe('with a root file system', () => {
    const pool = (): PoolRef => ({ name: 'run', uid: 'p9', source: join(open().host.places.pools, 'run') });
    const volume = () => ({ name: 'default_web_9', from: fromImage() });
    const readMemoryLimit = ({ pid = 0 }: InstanceObservation): number | undefined => {
      const limit = Number(readCgroupFile(pid, 'memory.limit_in_bytes', 'memory.max'));
      return limit < 2 ** 60 ? limit : undefined; // v1 has no word for none
    };
    const buildSpec = (): RuntimeSpec => ({
      name: 'default_web',
      uid: 'i1',
      epoch: 2,
      hostname: 'web',
      rootfs: join(pool().source, 'instances', volume().name, 'rootfs'),
      environment: {},
      limits: { cpuCount: 1, memoryBytes: 64 * 1024 * 1024 },
      devices: [],
    });

    before(async () => {
      const { host, test } = open();
      test.run('ip', 'link', 'add', 'dev', 'plugs0', 'type', 'bridge');
      writeFileSync(join(host.places.ports, testNic.spec.id), '');
      await open().host.storage.dir.apply(pool(), { action: 'createPool' }, signal);
      await open().host.storage.dir.apply(pool(), { action: 'createVolume', volume: volume() }, signal);
    });

    after(() => {
      open().test.run('ip', 'link', 'delete', 'dev', 'plugs0');
    });

    describeInstanceDriver('lxc', () => ({
      driver: open().host.instances,
      spec: buildSpec(),
      device: testNic,
      isPlugged,
      readMemoryLimit,
      reopen: async () => (await openHost()).instances,
      endInstance: ({ pid }) => {
        assert(pid !== undefined);
        process.kill(pid, 'SIGKILL');
        return Promise.resolve();
      },
    }));

    it('lxc resumes a creation that was killed after the directory was created', async () => {
      const { instances, places } = open().host;
      const spec = { ...buildSpec(), name: 'default_cut', uid: 'i3' };
      mkdirSync(join(places.instances, spec.name));
      const observed = await instances.observe(spec.name, signal);
      assert.deepEqual([observed?.state, observed?.uid, observed?.spec], ['Stopped', '', undefined]);
      await instances.apply({ action: 'define', spec }, signal);
      assert.deepEqual((await instances.observe(spec.name, signal))?.spec, spec);
      await instances.apply({ action: 'delete', name: spec.name }, signal);
      mkdirSync(join(places.instances, spec.name));
      await instances.apply({ action: 'delete', name: spec.name }, signal);
      assert.equal(await instances.observe(spec.name, signal), undefined);
    });

    it('lxc does not mistake another directory for an instance', async () => {
      const { instances, places } = open().host;
      mkdirSync(join(places.instances, 'lost+found'));
      assert.deepEqual(await instances.list(signal), []);
      rmdirSync(join(places.instances, 'lost+found'));
    });

    for (const damage of ['', '{"spec":', '\0\0\0\0', '{}', 'null']) {
      it(`lxc finds a running container although its state file is ${JSON.stringify(damage)}`, async () => {
        const spec = { ...buildSpec(), name: 'default_hurt', uid: 'i4' };
        const before = open().host.instances;
        await before.apply({ action: 'define', spec }, signal);
        await before.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
        const running = await before.observe(spec.name, signal);
        writeFileSync(join(open().host.places.instances, spec.name, 'state.json'), damage);
        const { instances } = await openHost();
        const found = await instances.observe(spec.name, signal);
        assert.deepEqual([found?.state, found?.pid, found?.uid], ['Running', running?.pid, '']);
        await instances.apply({ action: 'define', spec }, signal);
        const known = await instances.observe(spec.name, signal);
        assert.deepEqual([known?.state, known?.pid, known?.spec], ['Running', running?.pid, spec]);
        await instances.apply({ action: 'kill', name: spec.name }, signal);
        await eventually(
          () => instances.observe(spec.name, signal),
          (seen) => seen?.state === 'Stopped',
        );
        for (const driver of [instances, before]) {
          await driver.apply({ action: 'delete', name: spec.name }, signal);
        }
      });
    }

    it('lxc never reports a rebooting container as stopped', async () => {
      const { instances } = open().host;
      const spec = { ...buildSpec(), name: 'default_reboot', uid: 'i5' };
      await instances.apply({ action: 'define', spec }, signal);
      await instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
      for (let round = 0; round < 5; round += 1) {
        const before = await instances.observe(spec.name, signal);
        const inside = ['-t', `${before?.pid ?? 0}`, '-p', '-U', '-m', '-r', '-w', '/bin/busybox'];
        execFileSync('nsenter', [...inside, 'reboot', '-f']);
        const states = new Set<string | undefined>();
        await eventually(
          async () => {
            const seen = await instances.observe(spec.name, signal);
            states.add(seen?.state);
            return seen;
          },
          (seen) => seen?.state === 'Running' && seen.pid !== before?.pid,
        );
        assert(!states.has('Stopped'), [...states].join(' '));
      }
      await instances.apply({ action: 'kill', name: spec.name }, signal);
      await eventually(
        () => instances.observe(spec.name, signal),
        (seen) => seen?.state === 'Stopped',
      );
      await instances.apply({ action: 'delete', name: spec.name }, signal);
    });

    it('lxc reboots a container with its current devices, and reports its limits', async () => {
      const { instances } = open().host;
      const spec = { ...buildSpec(), name: 'default_again', uid: 'i7' };
      const { spec: device, attachments } = testNic;
      const memoryBytes = 80 * 1024 * 1024;
      await instances.apply({ action: 'define', spec }, signal);
      await instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
      await instances.apply({ action: 'plug', name: spec.name, device, attachments }, signal);
      await instances.apply({ action: 'define', spec: { ...spec, limits: { memoryBytes } } }, signal);
      await instances.apply({ action: 'update', name: spec.name }, signal);
      const before = await instances.observe(spec.name, signal);
      const inside = ['-t', `${before?.pid ?? 0}`, '-p', '-U', '-m', '-r', '-w', '/bin/busybox'];
      execFileSync('nsenter', [...inside, 'reboot', '-f']);
      const after = await eventually(
        () => instances.observe(spec.name, signal),
        (seen) => seen?.state === 'Running' && seen.pid !== before?.pid,
      );
      assert(after !== undefined);
      // The limits are liblxc's of the start until they are entered again, and that is told.
      assert.deepEqual([isPlugged(after), after.runsWith?.limits], [true, spec.limits]);
      await instances.apply({ action: 'update', name: spec.name }, signal);
      assert.equal(readMemoryLimit(after), memoryBytes);
      await instances.apply({ action: 'kill', name: spec.name }, signal);
      await eventually(
        () => instances.observe(spec.name, signal),
        (seen) => seen?.state === 'Stopped',
      );
      await instances.apply({ action: 'delete', name: spec.name }, signal);
    });

    it('lxc detects that a proxy has exited, and keeps proxies running across restarts and reboots', async () => {
      const { host, test } = open();
      const { instances } = host;
      const name = 'default_proxied';
      const addresses = { listen: 'tcp:127.0.0.1:8099', connect: 'tcp:127.0.0.1:80' };
      const proxy = { id: 'proxy1', side: 'host', ...addresses } as const;
      const device = { type: 'proxy', ...proxy } as const;
      const attachments = [{ kind: 'proxy', ...proxy }] as const;
      const findPid = (): number =>
        Number(
          /^\s*(\d+) .*muster-plug .* proxy .*default_proxied/m.exec(test.run('ps', '-eo', 'pid,args'))?.[1],
        );
      const untilServed = () => eventually(findPid, (pid) => pid > 0);
      await instances.apply(
        { action: 'define', spec: { ...buildSpec(), name, uid: 'i8', devices: [device] } },
        signal,
      );
      await instances.apply({ action: 'start', name, attachments: { [device.id]: attachments } }, signal);

      const { instances: reopened } = await openHost();
      for (let boot = 1; boot <= 5; boot += 1) {
        const before = await reopened.observe(name, signal);
        const served = await untilServed();
        assert.deepEqual(before?.runsWith?.devices, [device]);
        assert.match(readFileSync(`/proc/${served}/cgroup`, 'utf8'), /default_proxied\/helpers$/m);
        const inside = ['-t', `${before.pid ?? 0}`, '-p', '-U', '-m', '-r', '-w', '/bin/busybox'];
        execFileSync('nsenter', [...inside, 'reboot', '-f']);
        await eventually(
          () => reopened.observe(name, signal),
          (seen) => seen?.state === 'Running' && seen.pid !== before.pid,
        );
      }
      const told: string[] = [];
      const watching = new AbortController();
      reopened.watchExits((ended) => told.push(ended), watching.signal);
      const served = await untilServed();
      process.kill(served, 'SIGKILL');
      await eventually(
        () => told,
        (names) => names.length > 0,
      );
      assert.deepEqual((await reopened.observe(name, signal))?.runsWith?.devices, []);
      await reopened.apply({ action: 'plug', name, device, attachments }, signal);
      assert.deepEqual((await reopened.observe(name, signal))?.runsWith?.devices, [device]);
      assert.notEqual(await untilServed(), served);
      watching.abort();
      assert.deepEqual(told, [name]);
      await reopened.apply({ action: 'kill', name }, signal);
      await eventually(
        () => reopened.observe(name, signal),
        (seen) => seen?.state === 'Stopped',
      );
      await reopened.apply({ action: 'delete', name }, signal);
      await instances.apply({ action: 'delete', name }, signal);
    });

    it('lxc sends the stop signal that the previous musterd recorded and did not send', async () => {
      const { instances, places } = open().host;
      const name = 'default_unsent';
      await instances.apply({ action: 'define', spec: { ...buildSpec(), name, uid: 'i20' } }, signal);
      await instances.apply({ action: 'start', name, attachments: {} }, signal);
      const { pid = 0 } = (await instances.observe(name, signal)) ?? {};
      // An init gets no signal for which it has no handler yet.
      await eventually(
        () => readFileSync(`/proc/${pid}/status`, 'utf8'),
        (status) => !/^SigBlk:\s+0+\n.*\nSigCgt:\s+0+$/m.test(status),
      );
      const directory = join(places.instances, name);
      const state = await readLxcState(directory);
      assert(state !== undefined);
      await writeLxcState(directory, { ...state, stopRequestedAtMs: Date.now() });
      const { instances: reopened } = await openHost();
      const watching = new AbortController();
      reopened.watchExits(() => undefined, watching.signal);
      await eventually(
        () => reopened.observe(name, signal),
        (seen) => seen?.state === 'Stopped',
      ).finally(() => watching.abort());
      await instances.apply({ action: 'delete', name }, signal);
    });

    it('lxc freezes a container temporarily, until a timeout or an explicit resume', async () => {
      const { instances } = open().host;
      const spec = { ...buildSpec(), name: 'default_still', uid: 'i9' };
      await instances.apply({ action: 'define', spec }, signal);
      await instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
      const { pid = 0 } = (await instances.observe(spec.name, signal)) ?? {};
      const isFrozen = (): boolean =>
        /^(1|FROZEN)$/.test(readCgroupFile(pid, 'cgroup.freeze', 'freezer.state'));
      const seen: boolean[] = [];
      const isWhole = await instances.whileQuiesced(spec.name, 10_000, async () => {
        seen.push(isFrozen());
        await instances.apply({ action: 'thaw', name: spec.name }, signal);
        seen.push(isFrozen());
      });
      const isInTime = await instances.whileQuiesced(spec.name, 50, async () => {
        await eventually(isFrozen, (frozen) => !frozen);
      });
      assert.deepEqual([seen, isWhole, isInTime, isFrozen()], [[true, false], false, false, false]);
      // As when its root disk and its volume have one schedule: the longer copy counts.
      const longer = Promise.withResolvers<undefined>();
      const shorter = instances.whileQuiesced(spec.name, 10_000, () => longer.promise);
      await eventually(isFrozen, (frozen) => frozen);
      const isLongerWhole = await instances.whileQuiesced(spec.name, 10_000, async () => {
        longer.resolve(undefined);
        assert.deepEqual([await shorter, isFrozen()], [true, true]);
      });
      assert.deepEqual([isLongerWhole, isFrozen()], [true, false]);
      await instances.apply({ action: 'kill', name: spec.name }, signal);
      await eventually(
        () => instances.observe(spec.name, signal),
        (known) => known?.state === 'Stopped',
      );
      await instances.apply({ action: 'delete', name: spec.name }, signal);
    });

    it('lxc stops a container that is in a reboot loop', async () => {
      const { host } = open();
      const own = { ...volume(), name: 'default_loop_1' };
      await host.storage.dir.apply(pool(), { action: 'createVolume', volume: own }, signal);
      const rootfs = join(pool().source, 'instances', own.name, 'rootfs');
      const init = join(rootfs, 'sbin', 'init');
      rmSync(init);
      writeFileSync(init, '#!/bin/busybox sh\nexec /bin/busybox reboot -f\n');
      chmodSync(init, 0o755);
      const spec = { ...buildSpec(), name: 'default_loop', uid: 'i6', rootfs };
      await host.instances.apply({ action: 'define', spec }, signal);
      for (let start = 1; start <= 2; start += 1) {
        await host.instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
        const ended = await eventually(
          () => host.instances.observe(spec.name, signal),
          (seen) => seen?.state === 'Stopped',
        );
        assert.notEqual(ended?.startedAtMs, undefined);
      }
      // It may have ended before its monitor became known, which then is still leaving. The agent tries again, too.
      const refusal = await eventually(
        () =>
          host.instances
            .apply({ action: 'delete', name: spec.name }, signal)
            .catch((error: unknown) => error),
        (error) => !isHostError(error, 'Busy'),
      );
      assert.ifError(refusal);
    });

    it('lxc kills a container that has frozen a process of its own', async () => {
      const { host } = open();
      const own = { ...volume(), name: 'default_ice_1' };
      await host.storage.dir.apply(pool(), { action: 'createVolume', volume: own }, signal);
      const rootfs = join(pool().source, 'instances', own.name, 'rootfs');
      const name = 'default_ice';
      await host.instances.apply(
        { action: 'define', spec: { ...buildSpec(), name, uid: 'i7', rootfs } },
        signal,
      );
      await host.instances.apply({ action: 'start', name, attachments: {} }, signal);
      const freeze = `
        mkdir /ice; mount -t cgroup -o freezer none /ice || mount -t cgroup2 none /ice
        mkdir /ice/below; cd /ice/below; echo 1 >cgroup.procs
        echo FROZEN >freezer.state || echo 1 >cgroup.freeze`;
      const program = { words: ['sh', '-ec', freeze], environment: {}, user: 0, group: 0 };
      const session = await host.instances.open(name, program, signal);
      session.stdout.resume();
      const complaints = await buffer(session.stderr);
      assert.equal(await session.ended, 0, complaints.toString());
      await host.instances.apply({ action: 'kill', name }, signal);
      await eventually(
        () => host.instances.observe(name, signal),
        (seen) => seen?.state === 'Stopped',
      );
      await host.instances.apply({ action: 'delete', name }, signal);
    });

    it('lxc limits the number of cgroups that a container can create', async () => {
      const { host } = open();
      const own = { ...volume(), name: 'default_many_1' };
      await host.storage.dir.apply(pool(), { action: 'createVolume', volume: own }, signal);
      const rootfs = join(pool().source, 'instances', own.name, 'rootfs');
      const name = 'default_many';
      const spec = { ...buildSpec(), name, uid: 'i8', rootfs };
      await host.instances.apply({ action: 'define', spec }, signal);
      await host.instances.apply({ action: 'start', name, attachments: {} }, signal);
      const flood = `
        mkdir /all; mount -t cgroup2 none /all; cd /all; echo max >cgroup.max.descendants
        seq 2200 | xargs mkdir 2>/dev/null; ls -d [0-9]* | wc -l`;
      const program = { words: ['sh', '-c', flood], environment: {}, user: 0, group: 0 };
      const session = await host.instances.open(name, program, signal);
      session.stderr.resume();
      const made = Number((await buffer(session.stdout)).toString());
      await host.instances.apply({ action: 'kill', name }, signal);
      await eventually(
        () => host.instances.observe(name, signal),
        (seen) => seen?.state === 'Stopped',
      );
      await host.instances.apply({ action: 'delete', name }, signal);
      assert.ok(made > 2_000 && made <= 2_048, `it has made ${made}`);
    });

    it('lxc gives IDs of its own to a volume of an earlier release, whose files keep the shared ones', async () => {
      const { host, test } = open();
      const old = { ...volume(), name: 'default_old_1' };
      await host.storage.dir.apply(pool(), { action: 'createVolume', volume: old }, signal);
      const directory = join(pool().source, 'instances', old.name);
      const [, base = ''] = /^root:(\d+):/m.exec(readFileSync('/etc/subuid', 'utf8')) ?? [];
      test.run('chown', '--recursive', '--no-dereference', `${base}:${base}`, directory);
      const spec = { ...buildSpec(), name: 'default_old', uid: 'i3', rootfs: join(directory, 'rootfs') };
      await host.instances.apply({ action: 'define', spec }, signal);
      await host.instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
      const running = await host.instances.observe(spec.name, signal);
      assert.equal(running?.state, 'Running');
      const inside = `/proc/${running.pid ?? 0}`;
      const [, own, count] = readFileSync(`${inside}/uid_map`, 'utf8').trim().split(/ +/).map(Number);
      assert.notEqual(own, Number(base));
      assert.deepEqual([count, statSync(`${inside}/root/bin/busybox`).uid], [65_536, own]);
      assert.equal(statSync(join(spec.rootfs, 'bin/busybox')).uid, Number(base));
      await host.instances.apply({ action: 'kill', name: spec.name }, signal);
      await host.instances.apply({ action: 'delete', name: spec.name }, signal);
    });

    it('lxc starts a volume on btrfs, whose files belong to root inside and to an unprivileged ID on the host', async () => {
      const { host } = open();
      const { btrfs } = host.storage;
      const own = { ...volume(), name: 'default_fast_1' };
      await btrfs.apply(fast(), { action: 'createPool' }, signal);
      await btrfs.apply(fast(), { action: 'createVolume', volume: own }, signal);
      const [made] = (await btrfs.observe(fast(), signal)).volumes;
      const spec = { ...buildSpec(), name: 'default_fast', uid: 'i7', rootfs: made?.rootfs ?? '' };
      await host.instances.apply({ action: 'define', spec }, signal);
      await host.instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal);
      const { pid } = (await host.instances.observe(spec.name, signal)) ?? {};
      const inside = ['-t', `${pid ?? 0}`, '-p', '-U', '-m', '-r', '-w', '/bin/busybox'];
      execFileSync('nsenter', [...inside, 'touch', '/root/letter']);
      const owner = execFileSync('nsenter', [...inside, 'stat', '-c', '%u', '/root/letter', '/bin/busybox']);
      assert.equal(String(owner), '0\n0\n');
      assert(statSync(`/proc/${pid ?? 0}/root/root/letter`).uid >= 65_536);
      await host.instances.apply({ action: 'kill', name: spec.name }, signal);
      await host.instances.apply({ action: 'delete', name: spec.name }, signal);
      await btrfs.apply(fast(), { action: 'deleteVolume', name: own.name }, signal);
      await btrfs.apply(fast(), { action: 'deletePool' }, signal);
    });

    it('lxc says what is wrong with a root file system that does not boot', async () => {
      const { instances } = open().host;
      const spec = { ...buildSpec(), name: 'default_broken', uid: 'i2', rootfs: '/nonexistent' };
      await instances.apply({ action: 'define', spec }, signal);
      await assert.rejects(
        instances.apply({ action: 'start', name: spec.name, attachments: {} }, signal),
        /default_broken: .*nonexistent/,
      );
      const observed = await instances.observe(spec.name, signal);
      assert.deepEqual([observed?.state, observed?.startedAtMs], ['Stopped', undefined]);
      await instances.apply({ action: 'delete', name: spec.name }, signal);
    });
  });

  describe('after the driver tests have cleaned up', () => {
    it('neither a file nor a mount of a btrfs pool is left', () => {
      const { pools } = open().host.places;
      assert.deepEqual(
        readdirSync(pools).filter((name) => name.startsWith('fast')),
        [],
      );
      assert(!readFileSync('/proc/mounts', 'utf8').includes(join(pools, 'fast')));
    });

    it('no process, interface or cgroup is left', () => {
      assert.deepEqual(open().test.findLeftovers(), []);
    });
  });
});
