import { join } from 'node:path';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { HostError } from './exec/host-error.ts';
import type { Host } from './host/host.ts';
import { createInstanceDisks } from './agents/instance/create-instance-disks.ts';
import { createInstanceRecords } from './storage/instance-records.ts';
import { listInstanceIds } from './instance/strays/list-instance-ids.ts';
import { removeFromHost } from './erasure/remove-instance.ts';
import { tearDownNetwork, type NetworkRecord } from './network/network-agent.ts';
import { createJobs } from './shared/jobs.ts';
import { createRecordStore } from './shared/record-store.ts';
import { tearDownPool, type PoolRecord } from './storage/pool-agent.ts';

export interface ResetOptions {
  readonly host: Host;
  /** Whether instances are removed with their disks. Otherwise their presence blocks the reset. */
  readonly mayRemoveInstances: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Removes everything that the host agent created on this host, and nothing else. Safe to repeat after an interruption. */
export async function resetHost(options: ResetOptions, signal: AbortSignal): Promise<void> {
  const { host, logger } = options;
  const pools = createRecordStore<PoolRecord>(join(host.places.records, 'pools'));
  const networks = createRecordStore<NetworkRecord>(join(host.places.records, 'networks'));
  await removeInstances(options, pools, signal);
  for (const name of host.guard.list().keys()) host.guard.remove(name);
  for (const name of await networks.list()) {
    const record = await networks.get(name);
    if (record !== undefined) await tearDownNetwork(host.networks, name, record, signal);
    await networks.remove(name);
    logger.info({ network: name }, 'removed a network from this host');
  }
  await host.ovn?.remove(signal);
  await host.wireGuard?.remove(signal);
  for (const name of await pools.list()) {
    const record = await pools.get(name);
    if (record !== undefined) await tearDownPool(host.storage, name, record, signal);
    await pools.remove(name);
    logger.info({ pool: name }, 'removed a pool from this host');
  }
  // Ceph's disks are not erased, because the cluster that this host has left may still need their data.
  await host.ceph?.remove({ erasesDisks: false }, signal);
  await host.virtualAddress.remove(signal);
  await host.bgp.remove(signal);
  await host.zones.removeAll(signal);
  for (const digest of await host.imageStore.list()) await host.imageStore.remove(digest);
}

async function removeInstances(
  { host, mayRemoveInstances, clock, logger }: ResetOptions,
  pools: ReturnType<typeof createRecordStore<PoolRecord>>,
  signal: AbortSignal,
): Promise<void> {
  const jobs = createJobs({ maxAtOnce: 1, signal });
  const disks = createInstanceDisks({ drivers: host.storage, records: pools, store: host.imageStore, jobs });
  const records = createInstanceRecords(host.places.records, logger);
  const driver = host.instances;
  const deps = { clock, disks, driver, records };
  const names = new Set([...(await driver.list(signal)), ...(await disks.listOwners(signal))]);
  if (names.size > 0 && !mayRemoveInstances) {
    throw new HostError('InUse', `cleaning this host: it still has ${[...names].join(', ')}`);
  }
  for (const name of [...names, ...(await records.listHostNames())]) {
    for (const id of await listInstanceIds(deps, name, signal)) {
      for (;;) {
        const waitMs = await removeFromHost(deps, { hostName: name, id, isForAll: false }, signal);
        if (waitMs === undefined) break;
        await clock.sleep(waitMs, signal);
      }
    }
    logger.info({ instance: name }, 'removed an instance from this host');
  }
}
