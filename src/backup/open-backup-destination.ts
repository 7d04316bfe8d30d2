import { secrets } from '../api/builtin.ts';
import { decodeSecretText } from '../api/formats/secret-text.ts';
import type { BackupSchedule } from '../api/generated/backup-schedule.ts';
import { systemNamespace } from '../api/names.ts';
import { refuseIfIsolated } from '../base/isolation.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import { BackupDirectory } from './backup-directory.ts';
import { isBucket, type BackupStore, type BucketAccess } from './backup-store.ts';
import { parseKey, type BackupKey } from './encryption.ts';
import { findLockedBackup } from './lock/locked-backups.ts';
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
}

export async function openBackupDestination(
  deps: DestinationDeps,
  { spec }: BackupSchedule,
  signal: AbortSignal,
): Promise<BackupDestination> {
  const { to, region, credentialsSecretName = '', keySecretName } = spec;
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
  const backupStore = await openBackupStore(to, readAccess, resolved);
  if (keySecretName === undefined) return { backupStore, key: undefined };
  const { need } = await readSecret(deps, keySecretName, signal);
  return { backupStore, key: await parseKey(need('key'), `Secret ${keySecretName}`) };
}

/** Opens a finished backup of either format with its schedule's credentials and key. */
export async function openBackupAtDestination(
  { backupStore, key }: BackupDestination,
  id: string,
  signal: AbortSignal,
): Promise<OpenedBackup> {
  const locked = await findLockedBackup(backupStore, id, signal);
  const directory = new BackupDirectory(locked?.backupStore ?? backupStore, id, key);
  const label = await directory.readLabel(signal);
  if (label === undefined || label.state === 'Unfinished') throw new Error(`backup ${id} not found`);
  if (label.isEncrypted !== (key !== undefined))
    throw new Error(`backup ${id} was not written with the schedule's current key`);
  return { label, index: await directory.readIndex(signal), directory };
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
