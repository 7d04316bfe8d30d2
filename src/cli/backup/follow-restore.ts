import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import { indexDigestAnnotation, isRestoreFinished } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { withProgressReports } from '../../api/formats/progress.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { BackupRestore, BackupRestoreSpec } from '../../api/generated/backup-restore.ts';
import { backupRestores, images } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { ObjectName } from '../../api/resource.ts';
import { digestIndex, nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import type { OpenedBackup } from '../../backup/open-backup.ts';
import { batchChunks } from '../../base/batch-chunks.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { uploadDisk } from '../../restore/apply/stage-disk.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { waitUntil, type WaitCheck } from '../../runtime/wait-for.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteOnInterrupt } from '../shared/interrupt-note.ts';
import { openQuietProgress } from '../shared/progress-line.ts';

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
  wanted: BackupRestoreSpec,
  { index }: OpenedBackup,
): Promise<BackupRestore> {
  const spec = JSON.parse(JSON.stringify(wanted)) as BackupRestoreSpec; // without undefined fields, as the API returns it
  const { items } = await clusterApi.list(backupRestores, {}, signal);
  const running = items.find((one) => !isRestoreFinished(one) && isDeepStrictEqual(one.spec, spec));
  const { apiVersion, kind } = backupRestores;
  const annotations = { [indexDigestAnnotation]: digestIndex(index) };
  const metadata = { name: `restore-${randomBytes(4).toString('hex')}`, annotations };
  return running ?? clusterApi.create(backupRestores, { apiVersion, kind, metadata, spec }, signal);
}

/** Prints the progress and uploads what the status asks for. Returns the finished restore. `sources` has the content of each of `spec.items`. */
export async function followRestore(
  connection: ClusterConnection,
  restore: BackupRestore,
  backup: OpenedBackup,
  sources: readonly BackupItem[] = [],
): Promise<BackupRestore> {
  const { metadata, spec } = restore;
  using stack = new DisposableStack();
  const { signal } = stack.adopt(new AbortController(), (one) => one.abort());
  stack.use(
    noteOnInterrupt(
      `the restore goes on if you run this command again within five minutes; "kubectl delete backuprestore ${metadata.name}" cancels it`,
    ),
  );
  const namespace = spec.to?.namespace ?? spec.of?.namespace ?? systemNamespace;
  const items = new Map(backup.index.items.map((item) => [item.uid, item]));
  const printed = new Set<string>();
  const sent = new Set<string>();
  const progress = stack.use(openQuietProgress());
  const print = (line: string): void => {
    if (printed.has(line)) return;
    progress[Symbol.dispose]();
    console.error(line);
    printed.add(line);
  };
  const send = (uid = '', name = ''): void => {
    const item = items.get(uid);
    if (item === undefined || sent.has(name)) return;
    sent.add(name);
    void uploadItem({ ...connection, signal }, { namespace, name }, backup, item);
  };
  const follow: WaitCheck<BackupRestore> = (seen) => {
    for (const [index, item] of (spec.items ?? []).entries()) {
      const { state = '', message, image, since = '' } = seen.status?.items?.[index] ?? {};
      // An Absent item with a message was skipped, because another object has taken its place.
      const result = state === 'Absent' && message ? 'is skipped' : results[state];
      if (state in results || systemClock.now() - Date.parse(since) > quietMs)
        print([nameSubject(item), result].join(' ').trim() + (message ? `: ${message}` : ''));
      if (state === 'AwaitingUpload') send(sources[index]?.uid, image);
    }
    if (isRestoreFinished(seen)) return true;
    const { message = '' } = findCondition(seen.status, readyCondition) ?? {};
    if (seen.status?.reading !== undefined) progress.show(message, seen.status.byteProgress);
    else if (spec.of && seen.status?.restored !== undefined) print(message);
    send(seen.status?.upload?.uid, seen.status?.upload?.image);
    return message;
  };
  return await waitUntil(connection, backupRestores, restore, follow, {
    stallMs: Infinity,
    rereads: true,
    explainDeletion: () => new Error(`the restore was cancelled: ${metadata.name} was deleted`),
  });
}

/** If the upload fails, deletes the Image, which is how the restore learns of the failure. */
async function uploadItem(
  { clusterApi, endpoint, signal }: ClusterConnection,
  name: ObjectName,
  { directory }: OpenedBackup,
  item: BackupItem,
): Promise<void> {
  console.error(`${nameSubject(item)}: sending ${humanizeBytes(item.sizeBytes)}`);
  using line = openQuietProgress();
  const amount = { verb: 'sent', totalBytes: item.sizeBytes };
  const show: typeof line.show = (progress, bytes) => line.show(`${nameSubject(item)}: ${progress}`, bytes);
  await retryDuringElection(() =>
    uploadDisk(
      { endpoint, signal },
      { metadata: name },
      item.metadataBytes ?? 0,
      batchChunks(withProgressReports(systemClock, directory.read(item, signal), amount, show)),
    ),
  ).catch(async (error: unknown) => {
    // A Conflict means that the content has been or is being uploaded: by an attempt whose response was lost, or by a
    // second command.
    if (signal.aborted || isApiError(error, 'Conflict')) return;
    console.error(`${nameSubject(item)}: the upload failed: ${describeError(error)}`);
    // If this fails too, the restore times out.
    await clusterApi.delete(images, name, {}, signal).catch(() => undefined);
  });
}
