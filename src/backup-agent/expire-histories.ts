import { join } from 'node:path';

import { backupSchedules } from '../api/generated/resources.ts';
import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import type { Host } from '../hostagent/host/host.ts';
import { createRecordStore } from '../hostagent/shared/record-store.ts';
import { locatePool } from '../hostagent/storage/locate-pool.ts';
import type { PoolRecord } from '../hostagent/storage/pool-agent.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { DiskBackupHistory } from './disk-backup-history.ts';

interface ExpiryDeps {
  readonly clusterApi: Pick<ClusterApi, 'get'>;
  readonly findHost: () => Host | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

const everyMs = 10 * 60_000;

/** Forgets the disks that a schedule no longer saves. On Ceph, their baselines would keep overwritten data for ever. */
export async function expireHistories(deps: ExpiryDeps, signal: AbortSignal): Promise<void> {
  for (;;) {
    await deps.clock.sleep(everyMs, signal);
    const host = deps.findHost();
    if (host === undefined) continue;
    for (const history of await DiskBackupHistory.list(host.places.restic))
      await expire(deps, host, history, signal).catch((error: unknown) => {
        signal.throwIfAborted();
        deps.logger.warn({ reason: describeError(error) }, 'cannot remove the baseline of a backup');
      });
  }
}

async function expire(
  { clock, clusterApi }: ExpiryDeps,
  host: Host,
  history: DiskBackupHistory,
  signal: AbortSignal,
): Promise<void> {
  const last = await history.read();
  const isOrphan =
    last !== undefined &&
    (await clusterApi.get(backupSchedules, { name: last.schedule }, signal)) === undefined;
  if (!isOrphan && !(await history.isUnused(clock.now()))) return;
  const record =
    last && (await createRecordStore<PoolRecord>(join(host.places.records, 'pools')).get(last.pool));
  if (last !== undefined && record !== undefined) {
    const { driver, pool } = locatePool(host.storage, last.pool, record);
    await driver.dropBaseline?.(pool, last.volume, last.baseline, signal);
  }
  await history.remove();
}
