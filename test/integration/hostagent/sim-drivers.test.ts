import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import type { Host } from '../../../src/hostagent/host/host.ts';
import { createSimInstanceDriver } from '../../../src/hostagent/sim/sim-instance-driver.ts';
import { gatewayHwaddr } from '../../../src/hostagent/shared/network-names.ts';
import { createSimHost } from '../../../src/hostagent/sim/create-sim-host.ts';
import { openSimStore } from '../../../src/hostagent/sim/sim-state.ts';
import { describeInstanceDriver, testNic } from '../../support/contracts/instance-driver-contract.ts';
import { describeNetworkDriver } from '../../support/contracts/network-driver-contract.ts';
import { describeStorageDriver } from '../../support/contracts/storage-driver-contract.ts';
import { describeTransfer } from '../../support/contracts/transfer-contract.ts';

/** The same contracts as the real drivers: what controllers learn from a simulated host has to be true of a real one. */
describe('hostagent: simulated drivers', () => {
  let directory = '';
  let host: Host | undefined;
  const open = (): Host => {
    assert(host !== undefined);
    return host;
  };
  const openHost = () =>
    createSimHost({
      commands: { run: () => Promise.reject(new Error('a simulated host runs no command')) },
      clock: systemClock,
      dataDir: directory,
    });

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-sim-'));
    await writeFile(path.join(directory, 'image'), '');
    host = await openHost();
  });
  after(() => rm(directory, { recursive: true, force: true }));

  describeStorageDriver('sim', () => ({
    driver: open().storage.dir,
    pool: { name: 'default', uid: 'p1', source: path.join(directory, 'pools', 'default') },
    image: { path: path.join(directory, 'image'), compression: 'none' },
    isSimulated: true,
  }));

  describeStorageDriver('sim, shared', () => ({
    driver: open().storage.ceph ?? assert.fail(),
    pool: { name: 'common', uid: 'p2', source: path.join(directory, 'common'), member: 'm1' },
    image: { path: path.join(directory, 'image'), compression: 'none' },
    isSimulated: true,
  }));

  it('finds the pools of release 0.3 in its state file', async () => {
    const dataDir = path.join(directory, 'former');
    const pool = { name: 'local', uid: 'p3', source: path.join(dataDir, 'pools', 'local') };
    const pools = {
      [pool.source]: { ...pool, volumes: { default_web_1: '' }, snapshots: ['default_web_1@first'] },
    };
    await mkdir(dataDir);
    await writeFile(
      path.join(dataDir, 'sim.json'),
      JSON.stringify({ pools, networks: {}, instances: {}, nextPid: 1 }),
    );
    const { storage } = await createSimHost({ commands: open().commands, clock: systemClock, dataDir });
    const { volumes, snapshots } = await storage.dir.observe(pool, new AbortController().signal);
    assert.deepEqual(
      [volumes.map(({ name }) => name), snapshots],
      [['default_web_1'], [{ volume: 'default_web_1', snapshot: 'first' }]],
    );
  });

  describe('with two pools', () => {
    const end = (name: string) => ({
      driver: open().storage.dir,
      pool: { name, uid: name, source: path.join(directory, 'pools', name) },
      isSimulated: true,
    });
    before(async () => {
      for (const { driver, pool } of ['from', 'to'].map(end))
        await driver.apply(pool, { action: 'createPool' }, new AbortController().signal);
    });
    describeTransfer(
      'sim to sim',
      () => end('from'),
      () => end('to'),
    );
  });

  describeNetworkDriver('sim', () => ({
    driver: open().networks.bridge,
    spec: {
      name: 'muster0',
      uid: 'n1',
      interface: 'muster0',
      hwaddr: gatewayHwaddr('n1'),
      mtu: 1_500,
      ipv4: {
        address: '10.98.1.1/24',
        hasNat: true,
        hasDhcp: true,
        dhcpRanges: [],
        dhcpExpirySeconds: 3_600,
      },
      dns: { domain: 'muster', hasNames: true },
      externalInterfaces: [],
      takenInterfaces: [],
    },
    killService: () => {
      const network = { name: 'muster0', uid: 'n1', interface: 'muster0', takenInterfaces: [] };
      const step = { action: 'removePiece', id: 'service' } as const;
      void open().networks.bridge.apply(network, step, new AbortController().signal);
    },
    reopen: () => open().networks.bridge,
  }));

  describe('instances', () => {
    const store = () => openSimStore(path.join(directory, 'instances.json'));
    const held = { driver: undefined as ReturnType<typeof createSimInstanceDriver> | undefined };
    const driver = () => (held.driver ??= createSimInstanceDriver(store(), systemClock));
    describeInstanceDriver('sim', () => ({
      driver: driver(),
      spec: {
        name: 'default_web',
        uid: 'i1',
        epoch: 2,
        hostname: 'web',
        rootfs: '/nonexistent',
        environment: {},
        limits: {},
        devices: [],
      },
      device: testNic,
      isPlugged: ({ runsWith }) => runsWith?.devices.length === 1,
      readMemoryLimit: ({ runsWith }) => runsWith?.limits.memoryBytes,
      reopen: () => Promise.resolve(createSimInstanceDriver(store(), systemClock)),
      endInstance: ({ name }) => driver().endInstance(name),
    }));
  });
});
