// The Secret in which `muster backup` keeps a schedule's key and S3 credentials.
import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { systemNamespace } from '../../api/names.ts';
import { parseKey } from '../../backup/encryption.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';

export function nameScheduleSecret(schedule: string): string {
  return `backup-${schedule}`;
}

/** Refuses to replace a key, because the backups that have it could no longer be restored. */
export async function requireNoOtherKey(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  keyText: string | undefined,
): Promise<void> {
  const secret = await clusterApi.get(secrets, { namespace: systemNamespace, name }, signal);
  const stored = await parseKey(decodeSecretText(secret?.data?.['key']), name).catch(() => undefined);
  const given = keyText === undefined ? undefined : await parseKey(keyText, name);
  if (stored !== undefined && stored.identity !== given?.identity)
    throw new UsageError(
      `Secret ${name} in ${systemNamespace} has another key, which earlier backups may need; pass that key with --key-file, or put a new key above it in the Secret`,
    );
}

/** Adds the values to the Secret. One that is created here is deleted with the schedule. */
export async function storeInScheduleSecret(
  { clusterApi, signal }: ClusterConnection,
  { apiVersion, kind, metadata: { name, uid = '' } }: BackupSchedule,
  stringData: Readonly<Record<string, string>>,
): Promise<void> {
  const place = { namespace: systemNamespace, name: nameScheduleSecret(name) };
  const ownerReferences = [{ apiVersion, kind, name, uid }];
  const found = await clusterApi.get(secrets, place, signal);
  if (found === undefined) {
    const metadata = { ...place, ownerReferences };
    await clusterApi.create(secrets, { apiVersion: 'v1', kind: secrets.kind, metadata, stringData }, signal);
    return;
  }
  // It would otherwise go with a schedule of the same name that was just deleted.
  const isOwned = found.metadata.ownerReferences?.some((one) => one.kind === kind && one.name === name);
  const metadata = isOwned === true ? { ownerReferences } : {};
  await clusterApi.mergePatch(secrets, place, { metadata, stringData }, {}, signal);
}
