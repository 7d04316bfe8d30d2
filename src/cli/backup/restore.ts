import { existsSync } from 'node:fs';
import { restoreRejectedReason } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { backupSchedules, instances, members, storageVolumes } from '../../api/generated/resources.ts';
import { describeUnusableDisk } from '../../api/storage/describe-unusable-disk.ts';
import { openBackup } from '../../backup/open-backup.ts';
import { UsageError } from '../../base/usage-error.ts';
import { listAll } from '../../restore/client.ts';
import { addressItems } from '../../restore/plan/match-backup-items.ts';
import { describeDiskOfLostMember } from '../../restore/plan/plan-refill.ts';
import type { InstanceOrVolume } from '../../restore/plan/restore-plan.ts';
import { waitForBaseLevel } from '../cluster/shared/wait-for-base-level.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { followRestore, requestRestore } from './follow-restore.ts';
import { restoreIntoCluster, selectObjectToRestore, type RestoreIntoFlags } from './restore-into-cluster.ts';
import { restoreFromPoint } from './restore-points.ts';

interface RestoreFlags extends RestoreIntoFlags {
  readonly replace: readonly string[];
  readonly newPool: readonly string[];
}

/** The item limit of a BackupRestore. A larger backup takes several, one after the other. */
const maxItems = 1_000;

export async function restoreBackup(
  connection: ClusterConnection,
  place: string | undefined,
  flags: RestoreFlags,
): Promise<void> {
  if (place === undefined) return restoreFromPoint(connection, flags);
  const of = selectObjectToRestore(flags, connection.namespace);
  if (of !== undefined && flags.replace.length + flags.newPool.length > 0)
    throw new UsageError(
      '--replace and --new-pool are for lost disks; choose a member with --target, and a pool with --storage',
    );
  if (of === undefined && /^[a-z\d-]+$/.test(place) && !existsSync(place))
    throw new Error(
      `directory ${place} does not exist; to restore an instance of that name, pass --instance ${place} instead`,
    );
  await (of === undefined
    ? restoreDisks(connection, place, flags)
    : restoreIntoCluster(connection, place, of, flags));
}

/** Asks the cluster to restore whatever has lost its data, and uploads the content that it requests. */
async function restoreDisks(
  connection: ClusterConnection,
  place: string,
  flags: RestoreFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const replace = Object.fromEntries(flags.replace.map(parseReplacement));
  const backup = await openBackup(place, flags, { environment: process.env, report: console.error }, signal);
  const cluster = await waitForBaseLevel(connection);
  if (cluster.status?.id !== backup.label.clusterId)
    throw new UsageError(
      `${backup.label.id} is a backup of another cluster; restore it with "musterd cluster restore ${place}" on a host that is not a member`,
    );
  const all = ['Image', 'StorageVolume', 'Instance'].flatMap((kind) =>
    backup.index.items.filter((item) => item.kind === kind),
  );
  const addressed = addressItems(all, await listDisks(connection));
  const states: string[] = [];
  do {
    const range = [states.length, states.length + maxItems] as const;
    const items = addressed.slice(...range);
    const spec = { backup: backup.label.id, items, replace, newPools: [...flags.newPool] };
    const restore = await requestRestore(connection, spec, backup);
    const { status } = await followRestore(connection, restore, backup, all.slice(...range));
    const { reason, message = '' } = findCondition(status, 'Failed') ?? {};
    if (reason === restoreRejectedReason) throw new UsageError(message);
    if (status?.phase === 'Cancelled') throw new Error(`the restore was cancelled: ${message}`);
    states.push(...items.map((_item, index) => status?.items?.[index]?.state ?? 'Failed'));
  } while (states.length < all.length);
  const count = (state: string): number => states.filter((one) => one === state).length;
  console.log(`${count('Restored')} restored, ${count('Unchanged')} unchanged`);
  const failed = new Set(addressed.filter((_item, at) => states[at] === 'Failed').map(({ uid }) => uid));
  const problems = await listUnusableDisks(connection, failed);
  for (const problem of problems) console.error(problem);
  if (count('Failed') > 0) throw new Error(`${count('Failed')} not restored; run the same command to retry`);
  for (const { metadata, spec } of (await clusterApi.list(backupSchedules, {}, signal)).items)
    if (spec.suspend === true)
      console.error(`Backups are suspended until you run "muster backup resume ${metadata.name}"`);
  if (problems.length > 0)
    throw new Error(
      `${problems.length} of the cluster's disks cannot be used; restore a missing one from another backup with --id, or delete its instance or volume`,
    );
}

async function listDisks(connection: ClusterConnection): Promise<readonly InstanceOrVolume[]> {
  return [...(await listAll(connection, storageVolumes)), ...(await listAll(connection, instances))];
}

/** The scope of this restore is every disk of the cluster, also one that the backup lacks. `reported` holds UIDs. */
async function listUnusableDisks(
  connection: ClusterConnection,
  reported: ReadonlySet<string>,
): Promise<readonly string[]> {
  const all = await listAll(connection, members);
  return (await listDisks(connection))
    .filter(({ metadata }) => !reported.has(metadata.uid ?? '') && metadata.deletionTimestamp === undefined)
    .flatMap((one) => describeDiskOfLostMember(one, all) ?? describeUnusableDisk(one) ?? []);
}

function parseReplacement(word: string): readonly [string, string] {
  const [, lost, target] = /^([^=]+)=([^=]+)$/.exec(word) ?? [];
  if (lost === undefined || target === undefined)
    throw new UsageError(`--replace ${word}: write LOST=MEMBER, such as n3=n1`);
  return [lost, target];
}
