import { indexDigestAnnotation } from '../../api/cluster/backup.ts';
import { hasFeature } from '../../api/cluster/features.ts';
import { createProgressMeter } from '../../api/formats/progress.ts';
import { backupRestores, backupSchedules, clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { resourcePath } from '../../api/resource.ts';
import { digestIndex, nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import { scheduleOfBackup } from '../../backup/catalog.ts';
import {
  openBackupAtDestination,
  openBackupDestination,
  readScheduleKeys,
  type DestinationDeps,
} from '../../backup/open-backup-destination.ts';
import type { OpenedBackup } from '../../backup/open-backup.ts';
import { requireMemberEndpoint } from '../../backup/open-content.ts';
import { openRelayedStore } from '../../backup/relayed-store.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { throttle } from '../../base/throttle.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { read } from '../client.ts';
import type { RestoreJob } from '../restore-job.ts';
import type { StreamDisk } from './source.ts';
import { streamDisk, StreamError, type DiskOrder, type StreamingDeps } from './stream-disk.ts';

export type BackupSourceDeps = Omit<DestinationDeps, 'clusterApi'> &
  StreamingDeps & { readonly events: Pick<EventRecorder, 'record'> };

export type ScheduledBackup = OpenedBackup & Pick<DiskOrder, 'relay' | 'schedule'>;

const reportEveryMs = 2_000;
const reachMs = 20_000;

/** Opens the restore's backup at the schedule's destination, through the schedule's member if it has one. */
export async function openScheduledBackup(
  deps: BackupSourceDeps,
  { own: { clusterApi, signal }, restore }: RestoreJob,
  schedule: string,
): Promise<ScheduledBackup> {
  const { backup } = restore.spec;
  const stored = await retryDuringElection(() => clusterApi.get(backupSchedules, { name: schedule }, signal));
  if (stored === undefined) throw new Error(`there is no BackupSchedule ${schedule}`);
  const relay = stored.spec.member ?? deps.memberName;
  const path = `${resourcePath(backupRestores, restore.metadata)}/files`;
  const destination =
    relay === deps.memberName
      ? await openBackupDestination(deps, stored, signal)
      : {
          backupStore: openRelayedStore(await requireMemberEndpoint(deps, relay, signal), path, {
            backup,
            schedule,
          }),
          ...(await readScheduleKeys(deps, stored, signal)),
          unencryptedUntil: stored.status?.unencryptedUntil,
        };
  return { ...(await openBackupAtDestination(destination, backup, signal)), relay, schedule };
}

/**
 * For a restore whose client has the backup: returns a stream from the schedule that wrote it, or undefined unless that has the
 * very same backup. What fails is left to the client, whose copy may be intact.
 */
export async function findScheduledStream(
  deps: BackupSourceDeps,
  job: RestoreJob,
): Promise<StreamDisk | undefined> {
  const digest = job.restore.metadata.annotations?.[indexDigestAnnotation];
  if (digest === undefined) return undefined;
  using deadline = createDeadline(deps.clock, reachMs, 'reaching the destination', job.own.signal);
  const { signal } = deadline;
  const schedule = scheduleOfBackup(job.restore.spec.backup);
  const opening = openScheduledBackup(deps, { ...job, own: { ...job.own, signal } }, schedule);
  const backup = await raceWithAbort(opening, signal).catch(() => undefined);
  if (backup === undefined || digestIndex(backup.index) !== digest) return undefined;
  const stream = await createDiskStreamer(deps, job, backup);
  if (stream === undefined) return undefined;
  const uids = new Set(backup.index.items.map(({ uid }) => uid));
  return async (target, uid, wait) =>
    uids.has(uid) &&
    stream(target, uid, wait).catch((error: unknown) => {
      if (!(error instanceof StreamError)) throw error;
      const message = `${describeError(error)}; the client uploads it instead`;
      deps.events.record(job.restore, 'Warning', 'StreamFailed', sanitizeAndTruncateLine(message, 1_000));
      return false;
    });
}

/** Returns undefined while a member may run a release that cannot stream. */
export async function createDiskStreamer(
  deps: BackupSourceDeps,
  job: RestoreJob,
  backup: ScheduledBackup,
): Promise<StreamDisk | undefined> {
  if (!hasFeature((await read(job.own, clusters, clusterName))?.status, 'streamedRestores')) return undefined;
  const { label, relay, schedule } = backup;
  const show = throttle(deps.clock, reportEveryMs, job.report);
  return async ({ kind, metadata, spec, status }, itemUid, wait) => {
    const { object, capture: _capture, ...item } = requireItem(backup, itemUid);
    const { contentType = 'filesystem' } = { contentType: undefined, ...spec, ...object?.spec };
    const hasDisk = item.type === 'virtual-machine' || contentType !== 'filesystem';
    const { name, namespace = '', uid = '' } = metadata;
    const order = {
      schedule,
      backup: label.id,
      isEncrypted: label.isEncrypted,
      relay,
      item,
      hasDisk,
      target: { kind, name, namespace, uid },
    };
    const describe = createProgressMeter(deps.clock, 'read');
    const onProgress = (doneBytes: number): Promise<void> => {
      const [reading, byteProgress] = describe({ doneBytes, totalBytes: item.sizeBytes });
      return show(`${nameSubject(item)}: ${reading}`, { reading, byteProgress });
    };
    await streamDisk(deps, job, { member: status?.member ?? '', order, wait, onProgress });
    return true;
  };
}

export function requireItem({ index }: OpenedBackup, uid: string): BackupItem {
  const item = index.items.find((one) => one.uid === uid);
  if (item === undefined) throw new Error(`the backup lacks the content of ${uid}`);
  return item;
}
