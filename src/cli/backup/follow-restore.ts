import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import { isRestoreFinished, restoreRejectedReason } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { BackupRestore, BackupRestoreSpec } from '../../api/generated/backup-restore.ts';
import { backupRestores, images } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { resourcePath, type ObjectName } from '../../api/resource.ts';
import { nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import type { OpenedBackup } from '../../backup/open-backup.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { sendContent } from '../../runtime/send-content.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { UsageError } from '../../base/usage-error.ts';

const quietMs = 5_000;
const results: Readonly<Record<string, string>> = {
  Restored: 'is restored',
  Unchanged: 'already has its data',
  Absent: 'is not in this cluster',
  Failed: 'was not restored',
};

/** Creates a BackupRestore, or returns that of an interrupted command if it is still running. */
export async function requestRestore(
  { clusterApi, signal }: ClusterConnection,
  spec: BackupRestoreSpec,
): Promise<BackupRestore> {
  const { items } = await clusterApi.list(backupRestores, {}, signal);
  const running = items.find((one) => !isRestoreFinished(one) && isDeepStrictEqual(one.spec, spec));
  const { apiVersion, kind } = backupRestores;
  const metadata = { name: `restore-${randomBytes(4).toString('hex')}` };
  return running ?? clusterApi.create(backupRestores, { apiVersion, kind, metadata, spec }, signal);
}

/** Prints each item's progress and uploads what the status asks for. Returns the finished restore. */
export async function followRestore(
  connection: ClusterConnection,
  { metadata }: BackupRestore,
  backup: OpenedBackup,
  items: readonly BackupItem[],
): Promise<BackupRestore> {
  using stack = new DisposableStack();
  const uploads = stack.adopt(new AbortController(), (one) => one.abort());
  const [printed, sent] = [new Set<string>(), new Set<string>()];
  return await watchUntil(connection, backupRestores, metadata, (seen) => {
    if (seen === undefined) throw new Error(`the restore was cancelled: ${metadata.name} was deleted`);
    for (const [index, item] of items.entries()) {
      const { state = '', message, image = '', since = '' } = seen.status?.items?.[index] ?? {};
      // An absent item has a message if another object has taken its place.
      const result = state === 'Absent' && message ? 'is skipped' : results[state];
      const line = [nameSubject(item), result].join(' ').trim() + (message ? `: ${message}` : '');
      if (!printed.has(line) && (state in results || systemClock.now() - Date.parse(since) > quietMs)) {
        printed.add(line);
        console.error(line);
      }
      if (state !== 'AwaitingUpload' || sent.has(image)) continue;
      sent.add(image);
      void uploadItem(
        { ...connection, signal: uploads.signal },
        { namespace: systemNamespace, name: image },
        backup,
        item,
      );
    }
    const { reason, message = '' } = findCondition(seen.status, 'Failed') ?? {};
    if (reason === restoreRejectedReason) throw new UsageError(message);
    if (seen.status?.phase === 'Cancelled') throw new Error(`the restore was cancelled: ${message}`);
    return isRestoreFinished(seen) ? seen : undefined;
  });
}

/** If the upload fails, deletes the Image, which is how the restore learns of the failure. */
export async function uploadItem(
  { clusterApi, endpoint, signal }: ClusterConnection,
  name: ObjectName,
  { directory }: OpenedBackup,
  item: BackupItem,
): Promise<void> {
  const query = item.metadataBytes === undefined ? '' : `?metadataBytes=${item.metadataBytes}`;
  const path = `${resourcePath(images, name)}/content${query}`;
  console.error(`${nameSubject(item)}: sending ${humanizeBytes(item.sizeBytes)}`);
  await outlastElection(async () => {
    const body = Readable.from(directory.read(item, signal), { objectMode: false });
    const sending = sendContent(endpoint, { method: 'PUT', path, body }, signal);
    // A damaged backup would otherwise look like a lost connection, and be retried.
    (await sending.catch((error: unknown) => Promise.reject(body.errored ?? (error as Error)))).resume();
  }).catch(async (error: unknown) => {
    // With a Conflict, the content is there or on its way: from an attempt whose answer was lost, or from a second command.
    if (signal.aborted || isApiError(error, 'Conflict')) return;
    console.error(`${nameSubject(item)}: the upload failed: ${describeError(error)}`);
    // If this fails too, the restore times out.
    await clusterApi.delete(images, name, {}, signal).catch(() => undefined);
  });
}
