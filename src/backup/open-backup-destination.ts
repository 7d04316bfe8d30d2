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
import { parseKeys, WrongKeyError, type BackupKey } from './encryption.ts';
import { findLockedBackup } from './lock/locked-backups.ts';
import {
  openStoreAtVersions,
  readOwnVersionList,
  readUntilMs,
  type OwnVersionList,
  type VersionList,
} from './lock/version-list.ts';
import { openBackupStore } from './open-backup-store.ts';
import { openWithAnyKey, type OpenedBackup } from './open-backup.ts';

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
  /** The keys below the first in the schedule's Secret, which open earlier backups. */
  readonly formerKeys?: readonly BackupKey[];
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
  const keys = await readScheduleKeys(deps, schedule, signal);
  return { backupStore, ...keys, unencryptedUntil: status?.unencryptedUntil, versionList };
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

export async function readScheduleKeys(
  deps: DestinationDeps,
  { spec: { keySecretName } }: BackupSchedule,
  signal: AbortSignal,
): Promise<Required<Pick<BackupDestination, 'formerKeys' | 'key'>>> {
  if (keySecretName === undefined) return { key: undefined, formerKeys: [] };
  const { need } = await readSecret(deps, keySecretName, signal);
  const [key, ...formerKeys] = await parseKeys(need('key'), `Secret ${keySecretName}`);
  return { key, formerKeys };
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
    throw new WrongKeyError(`backup ${id} was not written with the schedule's current key`);
  const keys = key === undefined ? [key] : [key, ...(destination.formerKeys ?? [])];
  return { label, ...(await openWithAnyKey(backupStore, id, keys, signal)) };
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
