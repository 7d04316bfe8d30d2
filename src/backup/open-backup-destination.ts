import { secrets } from '../api/builtin.ts';
import { decodeSecretText } from '../api/formats/secret-text.ts';
import type { BackupSchedule } from '../api/generated/backup-schedule.ts';
import { systemNamespace } from '../api/names.ts';
import { systemClock } from '../base/clock.ts';
import { refuseIfIsolated } from '../base/isolation.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import { BackupDirectory } from './backup-directory.ts';
import { isBucket, type BackupStore, type BucketAccess } from './backup-store.ts';
import { isStartedBy } from './catalog.ts';
import { parseKey, type BackupKey } from './encryption.ts';
import { findLockedBackup } from './lock/locked-backups.ts';
import {
  openStoreAtVersions,
  readOwnVersionList,
  readUntilMs,
  type OwnVersionList,
  type VersionList,
} from './lock/version-list.ts';
import { openBackupStore } from './open-backup-store.ts';
import type { OpenedBackup } from './open-backup.ts';

export interface DestinationDeps {
  readonly clusterApi: Pick<ClusterReader, 'get'>;
  /** Throws if the directory is on a file server that does not respond. */
  readonly probeDirectory: (directory: string, signal: AbortSignal) => Promise<void>;
  /** Returns the directory's path with its symlinks resolved. Throws at a symlink that an instance may have created. */
  readonly resolvePath: (directory: string, signal: AbortSignal) => Promise<string>;
}

/** The destination of a schedule, as a member sees it. */
export interface BackupDestination {
  readonly backupStore: BackupStore;
  readonly key: BackupKey | undefined;
  /** When the schedule got its key, if it may have earlier backups. */
  readonly unencryptedUntil?: string | undefined;
  /** The schedule's newest list. The cluster has its digest, so a false list cannot replace it. */
  readonly versionList?: OwnVersionList | undefined;
}

export async function openBackupDestination(
  deps: DestinationDeps,
  schedule: BackupSchedule,
  signal: AbortSignal,
): Promise<BackupDestination> {
  const { spec, status } = schedule;
  const backupStore = await openScheduleStore(deps, schedule, signal);
  const versionList = status?.versionList?.to === spec.to ? status.versionList : undefined;
  const key = await readScheduleKey(deps, schedule, signal);
  return { backupStore, key, unencryptedUntil: status?.unencryptedUntil, versionList };
}

export async function openScheduleStore(
  deps: DestinationDeps,
  { spec: { to, region, credentialsSecretName = '' } }: BackupSchedule,
  signal: AbortSignal,
): Promise<BackupStore> {
  refuseIfIsolated(`use ${to}`);
  if (!isBucket(to)) await deps.probeDirectory(to, signal);
  const resolved = isBucket(to) ? undefined : await deps.resolvePath(to, signal);
  const readAccess = async (): Promise<BucketAccess> => {
    // The Secret is read once, because the three values are only valid together.
    const { need, find } = await readSecret(deps, credentialsSecretName, signal);
    const accessKeyId = need('accessKeyId');
    const secretAccessKey = need('secretAccessKey');
    return { accessKeyId, secretAccessKey, sessionToken: find('sessionToken'), region };
  };
  return openBackupStore(to, readAccess, resolved);
}

export async function readScheduleKey(
  deps: DestinationDeps,
  { spec: { keySecretName } }: BackupSchedule,
  signal: AbortSignal,
): Promise<BackupKey | undefined> {
  if (keySecretName === undefined) return undefined;
  const { need } = await readSecret(deps, keySecretName, signal);
  return parseKey(need('key'), `Secret ${keySecretName}`);
}

/** Opens a finished backup of either format with its schedule's credentials and key. */
export async function openBackupAtDestination(
  destination: BackupDestination,
  id: string,
  signal: AbortSignal,
): Promise<OpenedBackup> {
  const { unencryptedUntil } = destination;
  const backupStore = await chooseStore(destination, id, signal);
  const label = await new BackupDirectory(backupStore, id).readLabel(signal);
  if (label === undefined || label.state === 'Unfinished') throw new Error(`backup ${id} not found`);
  const mayLackKey = unencryptedUntil !== undefined && isStartedBy(id, Date.parse(unencryptedUntil));
  const key = mayLackKey && !label.isEncrypted ? undefined : destination.key;
  if (label.isEncrypted !== (key !== undefined))
    throw new Error(`backup ${id} was not written with the schedule's current key`);
  const directory = new BackupDirectory(backupStore, id, key);
  return { label, index: await directory.readIndex(signal), directory };
}

/** Returns undefined once its locks have ended, because later prunes may then have removed what it names. */
export async function readLockedList(
  { backupStore: { versions }, versionList }: BackupDestination,
  signal: AbortSignal,
): Promise<VersionList | undefined> {
  if (versions === undefined || versionList === undefined) return undefined;
  return readUntilMs(versionList.path) > systemClock.now()
    ? readOwnVersionList(versions, versionList, signal)
    : undefined;
}

/** Returns the destination as the backup was locked, if it is. */
export async function chooseStore(
  destination: BackupDestination,
  id: string,
  signal: AbortSignal,
): Promise<BackupStore> {
  const { backupStore } = destination;
  const own = await readLockedList(destination, signal);
  if (backupStore.versions !== undefined && own?.backups.some((one) => one.id === id) === true)
    return openStoreAtVersions(backupStore.versions, own.files);
  return (await findLockedBackup(backupStore, id, signal))?.backupStore ?? backupStore;
}

async function readSecret(
  { clusterApi }: DestinationDeps,
  name: string,
  signal: AbortSignal,
): Promise<{ readonly find: (key: string) => string; readonly need: (key: string) => string }> {
  const secret = await clusterApi.get(secrets, { namespace: systemNamespace, name }, signal);
  const find = (key: string): string => decodeSecretText(secret?.data?.[key]).trim();
  const need = (key: string): string => {
    const text = find(key);
    if (text !== '') return text;
    throw new Error(`no Secret ${name} in ${systemNamespace} has the key "${key}"`);
  };
  return { find, need };
}
