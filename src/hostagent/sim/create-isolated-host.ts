import path from 'node:path';
import { parentTypes } from '../../api/network/parent-network.ts';
import { IsolationError } from '../../base/isolation.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { Host, HostDeps } from '../host/host.ts';
import { createImageStore } from '../image/image-store.ts';
import { readHostFacts } from '../member/host-facts.ts';
import type { NetworkDriver } from '../network/driver.ts';
import { createSimNetworkDriver } from './sim-network-driver.ts';
import type { PoolRef, StorageDriver } from '../storage/driver.ts';
import { createSimStorageDriver, type SimStorageDriver } from '../storage/sim/sim-storage-driver.ts';
import { createSimHost } from './create-sim-host.ts';
import { openPlaceholderImage } from './placeholder-image.ts';
import { openSimStore } from './sim-state.ts';

/** Stands for every program that an object could start: bgpd, knotd, apt-get, a reboot, and any that is added later. */
const refusedCommands: CommandRunner = {
  run: ({ program }) => Promise.reject(new IsolationError(`run ${program}`)),
};

/** Creates a simulated host that is safe for a real cluster's manifests: it writes only beside its data directory. */
export async function createIsolatedHost(deps: HostDeps): Promise<Host> {
  const { commands, clock, dataDir } = deps;
  const store = openSimStore(path.join(dataDir, 'sim.json'));
  const host = await createSimHost({ ...deps, commands: refusedCommands }, store);
  const { instances, places } = host;
  const createPools = (name: StorageDriver['name']): StorageDriver =>
    confine(createSimStorageDriver(name, clock), places.pools);
  const storage: Record<StorageDriver['name'], StorageDriver> = {
    btrfs: createPools('btrfs'),
    ceph: createPools('ceph'),
    cephfs: createPools('cephfs'),
    dir: createPools('dir'),
    lvm: createPools('lvm'),
    nfs: createPools('nfs'),
    zfs: createPools('zfs'),
  };
  const onParent = createSimNetworkDriver(store, ({ uid }) => [{ id: 'owner', digest: uid, text: '' }]);
  const parentDrivers = parentTypes.map((type): [string, NetworkDriver] => [type, { ...onParent, type }]);
  return {
    ...host,
    storage,
    networks: { ...host.networks, ...Object.fromEntries(parentDrivers) },
    instances: {
      ...instances,
      // Probes pass, so that rollouts can finish. The API refuses users' sessions before they get here.
      open: (name, program, signal) => instances.open(name, { ...program, words: ['true'] }, signal),
    },
    imageStore: createImageStore({ commands, directory: places.images, holdsPlaceholders: true }),
    openPlaceholder: openPlaceholderImage,
    readFacts: (signal) => readHostFacts(commands, signal),
    findAccelerator: () => Promise.resolve('kvm'),
  };
}

/** Keeps each pool at its default location, whichever directory, device or server its source names. */
function confine(driver: SimStorageDriver, directory: string): StorageDriver {
  const relocate = (pool: PoolRef): PoolRef => ({
    ...pool,
    source: driver.defaultSource(directory, pool.name),
  });
  return {
    name: driver.name,
    defaultSource: (...args) => driver.defaultSource(...args),
    observe: (pool, ...args) => driver.observe(relocate(pool), ...args),
    measure: (pool, ...args) => driver.measure(relocate(pool), ...args),
    measureVolume: (pool, ...args) => driver.measureVolume(relocate(pool), ...args),
    apply: (pool, ...args) => driver.apply(relocate(pool), ...args),
    pack: (pool, ...args) => driver.pack(relocate(pool), ...args),
    send: (pool, ...args) => driver.send(relocate(pool), ...args),
    receive: (pool, ...args) => driver.receive(relocate(pool), ...args),
  };
}
