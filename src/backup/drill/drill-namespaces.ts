import { randomBytes } from 'node:crypto';
import { namespaces } from '../../api/builtin.ts';
import { drillLabel, isDrillNamespace, nameDrillNamespace } from '../../api/cluster/drill.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupRestores, backupSchedules } from '../../api/generated/resources.ts';
import type { ObjectMeta } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';

export interface NamespaceDeps {
  readonly clusterApi: ClusterApi;
  readonly clock: Clock;
}

const pollMs = 200;
export const longestRemovalMs = 10 * 60_000;

/**
 * Creates the namespace of a drill, and returns its metadata, which the drill's BackupRestore uses too. Both are
 * garbage-collected with the schedule.
 */
export async function createDrillNamespace(
  { clusterApi }: NamespaceDeps,
  { metadata: { name, uid = '' } }: BackupSchedule,
  signal: AbortSignal,
): Promise<ObjectMeta> {
  const metadata = {
    name: nameDrillNamespace(randomBytes(6).toString('hex')),
    labels: { [drillLabel]: name },
    ownerReferences: [{ apiVersion: backupSchedules.apiVersion, kind: backupSchedules.kind, name, uid }],
  };
  await clusterApi.create(
    namespaces,
    { apiVersion: namespaces.apiVersion, kind: namespaces.kind, metadata },
    signal,
  );
  return metadata;
}

/** Deletes everything that the drills of a schedule have created. Returns the namespaces that are not gone yet. */
export async function deleteDrillNamespaces(
  { clusterApi }: NamespaceDeps,
  schedule: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { items } = await clusterApi.list(namespaces, { labelSelector: `${drillLabel}=${schedule}` }, signal);
  const own = items.map(({ metadata }) => metadata).filter(({ name }) => isDrillNamespace(name));
  for (const { name } of own.filter(({ deletionTimestamp }) => deletionTimestamp === undefined)) {
    // Deletes the BackupRestore before the namespace, because the restore is found through its namespace.
    await clusterApi.delete(backupRestores, { name }, {}, signal);
    await clusterApi.delete(namespaces, { name }, {}, signal);
  }
  return own.map(({ name }) => name);
}

/**
 * Deletes the drill namespaces and waits until they are gone, so that a drill needs capacity for only one test at a time.
 */
export async function removeDrillNamespaces(
  deps: NamespaceDeps,
  schedule: string,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = deps;
  const untilMs = clock.monotonicMs() + longestRemovalMs;
  for (;;) {
    const [left] = await deleteDrillNamespaces(deps, schedule, signal);
    if (left === undefined) return;
    if (clock.monotonicMs() > untilMs)
      throw new Error(
        `the temporary namespace ${left} was not removed in ${longestRemovalMs / 60_000} minutes; "kubectl describe namespace ${left}" shows why`,
      );
    await clock.sleep(pollMs, signal);
  }
}
