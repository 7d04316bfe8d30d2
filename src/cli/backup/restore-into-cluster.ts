import { ignoreReasons } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { findInconsistency } from '../../api/capture/consistency.ts';
import { findCondition } from '../../api/conditions.ts';
import { wantsRunning } from '../../api/defaults.ts';
import type { BackupRestoreOf } from '../../api/generated/backup-restore.ts';
import { backupRestores, instances } from '../../api/generated/resources.ts';
import { evaluateStartStopProgress } from '../../api/instance/instance-progress.ts';
import type { BackupIndex } from '../../backup/backup-index.ts';
import { splitBackupDirectory } from '../../backup/catalog.ts';
import { listBackupsIncludingLocked, throwIfTamperingSuspected } from '../../backup/lock/locked-backups.ts';
import { openBackupStore, readBucketAccess } from '../../backup/open-backup-store.ts';
import { openBackup, type BackupChoice, type OpenedBackup } from '../../backup/open-backup.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findNameInBackup } from '../../restore/plan/match-backup-items.ts';
import {
  describeRestoreSubject,
  hasRequestedObject,
  nameContentsSecret,
  packContents,
  readContents,
} from '../../restore/sources/read-contents.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { waitForBaseLevel } from '../cluster/shared/wait-for-base-level.ts';
import { instanceCommandMs, waitForInstance } from '../instance/shared/wait-for-instance.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { listInstancesOrVolumes } from '../shared/list-instances-or-volumes.ts';
import { followRestore, requestRestore } from './follow-restore.ts';

export interface RestoreIntoFlags extends BackupChoice {
  readonly instance?: string;
  readonly volume?: string;
  readonly wholeNamespace?: boolean;
  readonly namespace?: string;
  readonly as?: string;
  readonly targetProject?: string;
  readonly target?: string;
  readonly storage?: string;
  readonly overwrite?: boolean;
  readonly keepVolumes?: boolean;
  readonly isolated?: boolean;
}

/** Returns the object that the flags select, or undefined to restore everything that has lost its data. */
export function selectObjectToRestore(
  flags: RestoreIntoFlags,
  namespace: string,
): BackupRestoreOf | undefined {
  const { instance, volume, wholeNamespace } = flags;
  const selected: readonly BackupRestoreOf[] = [
    ...(instance === undefined ? [] : [{ kind: 'Instance', namespace, name: instance } as const]),
    ...(volume === undefined ? [] : [{ kind: 'StorageVolume', namespace, name: volume } as const]),
    ...(wholeNamespace === true ? [{ kind: 'Namespace', namespace } as const] : []),
  ];
  const choice = 'one of --instance, --volume and --whole-namespace';
  if (selected.length > 1) throw new UsageError(`pass only ${choice}`);
  const options = [
    'namespace',
    'as',
    'targetProject',
    'target',
    'storage',
    'overwrite',
    'keepVolumes',
    'isolated',
  ] as const;
  const given = options.find((option) => flags[option] !== undefined);
  if (selected.length === 0 && given !== undefined)
    throw new UsageError(
      `--${given.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)} needs ${choice}`,
    );
  return selected[0];
}

/** Asks the cluster to recreate `of`, and uploads the objects and the content that it requests. */
export async function restoreIntoCluster(
  connection: ClusterConnection,
  place: string,
  wanted: BackupRestoreOf,
  flags: RestoreIntoFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  await waitForBaseLevel(connection);
  const locate = await createLocator(connection, wanted, flags);
  const backup = await openNewestWith(place, wanted, locate, flags, signal);
  const of = locate(backup.index);
  if (of === undefined)
    throw new Error(`backup ${backup.label.id} does not contain ${describeRestoreSubject(wanted)}`);
  const { overwrite, keepVolumes, isolated } = flags;
  const to = {
    name: flags.as ?? (of.name === wanted.name ? undefined : wanted.name),
    namespace: flags.targetProject,
    member: flags.target,
    pool: flags.storage,
  };
  const spec = { backup: backup.label.id, of, to, overwrite, keepVolumes, isolated };
  const data = { contents: packContents(await readContents(backup, of, spec, signal)) };
  const restore = await requestRestore(connection, spec, backup);
  const { name, uid = '' } = restore.metadata;
  const ownerReferences = [{ apiVersion: backupRestores.apiVersion, kind: backupRestores.kind, name, uid }];
  const metadata = { ...nameContentsSecret(restore), ownerReferences };
  await retryDuringElection(() =>
    clusterApi.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data }, signal),
  ).catch(ignoreReasons('AlreadyExists'));
  const namespace = to.namespace ?? of.namespace;
  const { status } = await followRestore(connection, restore, backup);
  for (const note of status?.notes ?? []) console.error(`Note: ${note}`);
  if (status?.phase !== 'Succeeded')
    throw new Error(`the restore failed: ${findCondition(status, 'Failed')?.message ?? ''}`);
  for (const one of status.restored ?? [])
    console.log(`${describeRestoreSubject({ ...one, namespace })} restored from ${backup.label.id}`);
  if ((status.restored ?? []).length === 0) console.log('no instance or volume was missing');
  for (const one of status.restored ?? [])
    if (one.kind === 'Instance') await waitForStart({ ...connection, namespace }, one.name);
}

/** Returns the requested object under the name that it has in a backup, or undefined if the backup lacks it. */
type Locator = (index: BackupIndex) => BackupRestoreOf | undefined;

async function createLocator(
  connection: ClusterConnection,
  of: BackupRestoreOf,
  { overwrite, as, targetProject = of.namespace }: RestoreIntoFlags,
): Promise<Locator> {
  const { kind, namespace, name = '' } = of;
  if (kind === 'Namespace') return (index) => (hasRequestedObject(index, of) ? of : undefined);
  const present = await listInstancesOrVolumes({ ...connection, namespace }, { kind, name });
  const overwrites = overwrite === true && (as ?? name) === name && targetProject === namespace;
  return ({ items }) => {
    const former = findNameInBackup(items, of, present, overwrites);
    return former === undefined ? undefined : { ...of, name: former };
  };
}

async function openNewestWith(
  place: string,
  of: BackupRestoreOf,
  locate: Locator,
  flags: BackupChoice,
  signal: AbortSignal,
): Promise<OpenedBackup> {
  const environment = process.env;
  if ((flags.id ?? splitBackupDirectory(place)) !== undefined)
    return openBackup(place, flags, { environment, report: console.error }, signal);
  const listing = await listBackupsIncludingLocked(
    await openBackupStore(place, () => readBucketAccess(environment)),
    signal,
    console.error,
    flags.listDigest,
  );
  throwIfTamperingSuspected(listing);
  const labels = listing.backups.filter(({ state }) => state !== 'Unfinished');
  const advice = '"muster backup list PLACE" lists the backups';
  if (new Set(labels.map(({ clusterId }) => clusterId)).size > 1)
    throw new Error(`there are backups of several clusters, so choose one with --id; ${advice}`);
  for (const { id } of labels) {
    const lines: string[] = [];
    const backup = await openBackup(
      place,
      { ...flags, id },
      { environment, report: (line) => lines.push(line) },
      signal,
    );
    const found = locate(backup.index);
    if (found === undefined) continue;
    const torn = backup.index.items.filter(({ capture }) => findInconsistency(capture) !== undefined);
    if (hasRequestedObject({ ...backup.index, items: torn, missing: [] }, found))
      throw new Error(
        `${describeRestoreSubject(of)} is torn in the newest backup, ${id}, so choose a backup with --id; ${advice}`,
      );
    console.error([`the newest backup with ${describeRestoreSubject(of)} is ${id}`, ...lines].join('\n'));
    return backup;
  }
  throw new Error(`no backup in ${place} contains ${describeRestoreSubject(of)}; ${advice}`);
}

async function waitForStart(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
): Promise<void> {
  const instance = await retryDuringElection(() => clusterApi.get(instances, { namespace, name }, signal));
  if (instance === undefined || !wantsRunning(instance.spec)) return;
  const limited = { clusterApi, signal: AbortSignal.any([signal, AbortSignal.timeout(instanceCommandMs)]) };
  await waitForInstance(limited, instance, {
    evaluate: (seen) => evaluateStartStopProgress(seen, true),
    done: 'is running',
  });
}
