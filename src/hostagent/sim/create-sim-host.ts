import path from 'node:path';
import { createImageStore } from '../image/image-store.ts';
import { createSimInstanceDriver } from './sim-instance-driver.ts';
import { createSimLeaseWatchdog } from '../lease/sim-guard.ts';
import { renderBridge } from '../network/bridge/render-bridge.ts';
import { createSimNetworkDriver } from './sim-network-driver.ts';
import { migrateSimPools } from '../storage/sim/migrate-sim-pools.ts';
import { createSimStorageDriver } from '../storage/sim/sim-storage-driver.ts';
import type { Host, HostDeps } from '../host/host.ts';
import { createAgentDirectories } from '../shared/host-agent-paths.ts';
import { createSimVirtualAddress } from '../virtual-address/sim-virtual-address.ts';
import { ZoneServer } from '../zone/zone-server.ts';
import { openSimStore } from './sim-state.ts';
import { OfferedDisks } from '../storage/offered-disks.ts';
import { BgpSpeaker } from '../bgp/bgp-speaker.ts';

/** Creates a host with simulated instances, networks and disks, so that scale tests can run many on one real host. */
export async function createSimHost(
  { commands, clock, dataDir }: HostDeps,
  store = openSimStore(path.join(dataDir, 'sim.json')),
): Promise<Host> {
  migrateSimPools(path.join(dataDir, 'sim.json'));
  const places = await createAgentDirectories(dataDir);
  const imageStore = createImageStore({ commands, directory: places.images });
  await imageStore.removeLeftovers();
  const instances = createSimInstanceDriver(store, clock);
  return {
    commands,
    places,
    imageStore,
    offeredDisks: new OfferedDisks(),
    virtualAddress: createSimVirtualAddress(),
    bgp: new BgpSpeaker(commands, clock, places),
    zones: new ZoneServer(commands, clock, places.zones),
    storage: {
      btrfs: createSimStorageDriver('btrfs', clock),
      ceph: createSimStorageDriver('ceph', clock),
      dir: createSimStorageDriver('dir', clock),
    },
    networks: { bridge: createSimNetworkDriver(store, (spec) => renderBridge(spec, places.networks)) },
    instances,
    guard: createSimLeaseWatchdog(clock, (name) => void instances.endInstance(name)),
  };
}
