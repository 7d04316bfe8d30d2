import { join } from 'node:path';
import type { Instance } from '../../api/generated/instance.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { CephHost } from '../ceph/ceph-host.ts';
import { isHostError } from '../exec/host-error.ts';
import type { Host } from '../host/host.ts';
import { createInstanceRecords, type InstanceRecords } from '../storage/instance-records.ts';
import { listStopOrders, stopInstances, type StopInstancesDeps } from '../agents/instance/stop-instances.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { tearDownPool, type PoolRecord } from '../storage/pool-agent.ts';
import { readStopOrders, type StopOrders } from './stop-order-file.ts';
import { recordShutdown } from './host-boot.ts';

export interface ShutdownDeps {
  readonly host: Pick<Host, 'places' | 'storage'> & {
    readonly instances: StopInstancesDeps['driver'];
    readonly ceph?: Pick<CephHost, 'stop'>;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

const closePoolMs = 2 * 60_000;
// A busy volume is retried, because the helpers of an instance release its volumes a moment after it has stopped.
const busyAttempts = 10;
const busyRetryMs = 500;
const neverAborted = new AbortController().signal;

/**
 * Stops the instances, unmounts and unmaps shared volumes, and stops the member's Ceph daemons, all from the host's own records.
 * The host agent must not be running. A step that fails is logged and does not prevent the next; returns whether all succeeded.
 */
export async function shutDownHost(deps: ShutdownDeps): Promise<boolean> {
  const { host, logger } = deps;
  logger.info({}, 'stopping the instances of this host');
  const results = [
    await stopHostInstances(deps),
    await attempt(logger, 'record the shutdown', async () => {
      await recordShutdown(host.places.records);
      return true;
    }),
    await closeSharedPools(deps),
    await stopCeph(deps),
  ];
  return results.every(Boolean);
}

/** Like the other steps, logs a failure and returns false. */
export function stopHostInstances(
  { host, clock, logger }: ShutdownDeps,
  given?: StopOrders,
): Promise<boolean> {
  return attempt(logger, 'stop the instances', async () => {
    const records = createInstanceRecords(host.places.records, logger);
    const orders = given ?? (await readStopOrders(host.places.records)) ?? (await deriveStopOrders(records));
    return stopInstances({ driver: host.instances, records, clock, logger }, orders, neverAborted);
  });
}

export function stopCeph({ host, logger }: ShutdownDeps, scope = { isClusterWide: false }): Promise<boolean> {
  return attempt(logger, 'stop the Ceph daemons', async () => {
    await host.ceph?.stop(neverAborted, scope);
    return true;
  });
}

async function attempt(logger: Logger, action: string, step: () => Promise<boolean>): Promise<boolean> {
  try {
    return await step();
  } catch (error) {
    logger.error({ reason: describeError(error) }, `failed to ${action}`);
    return false;
  }
}

/**
 * Derives the stop order on a host on which only release 0.2 has run. Its records hold each instance's own
 * `spec.boot`, but no profiles.
 */
async function deriveStopOrders(records: InstanceRecords): Promise<StopOrders> {
  const instances: Instance[] = [];
  for (const hostName of await records.listHostNames()) {
    for (const id of await records.listOf(hostName)) {
      const record = await records.get(id);
      if (typeof record === 'object' && record.isDeleted !== true) instances.push(record.object);
    }
  }
  return listStopOrders(instances, []);
}

/** systemd does not know that an ext4 on RBD needs the network, and would hang unmounting it after the network has gone. */
export function closeSharedPools(deps: ShutdownDeps): Promise<boolean> {
  return attempt(deps.logger, 'close the shared pools', () => closeEachPool(deps));
}

async function closeEachPool(deps: ShutdownDeps): Promise<boolean> {
  const records = createRecordStore<PoolRecord>(join(deps.host.places.records, 'pools'));
  const closing = (await records.list()).map((name) =>
    attempt(deps.logger, `close pool ${name}`, async () => {
      const record = await records.get(name);
      if (record !== undefined && isSharedDriver(record.driver)) await closePool(deps, name, record);
      return true;
    }),
  );
  return (await Promise.all(closing)).every(Boolean);
}

async function closePool(
  { host, clock, logger }: ShutdownDeps,
  name: string,
  record: PoolRecord,
): Promise<void> {
  using deadline = createDeadline(clock, closePoolMs, 'unmounting its volumes');
  for (let attempts = 1; ; attempts += 1) {
    try {
      await tearDownPool(host.storage, name, record, deadline.signal);
      logger.info({ pool: name }, 'closed a shared pool');
      return;
    } catch (error) {
      if (!isHostError(error, 'Busy') || attempts === busyAttempts) throw error;
      await clock.sleep(busyRetryMs, deadline.signal);
    }
  }
}
