import { secrets } from '../../api/builtin.ts';
import { withProgressReports } from '../../api/formats/progress.ts';
import type { BackupRestoreOf } from '../../api/generated/backup-restore.ts';
import { nameSubject } from '../../backup/backup-index.ts';
import { batchChunks } from '../../base/batch-chunks.ts';
import { systemClock } from '../../base/clock.ts';
import { oneAtATime } from '../../base/keyed-mutex.ts';
import { awaitUpload, noUploadMessage, trackProgress, uploadTimeoutMs } from '../apply/deliver-disk.ts';
import { uploadDisk } from '../apply/stage-disk.ts';
import { poll, read } from '../client.ts';
import { planRestore } from '../plan/plan-restore.ts';
import type { RestoreJob } from '../restore-job.ts';
import { nameContentsSecret, readContents, unpackContents } from './read-contents.ts';
import {
  createDiskStreamer,
  findScheduledStream,
  openScheduledBackup,
  requireItem,
  type BackupSourceDeps,
} from './scheduled-backup.ts';
import type { PlanningSource } from './source.ts';

/** A backup at the destination of a schedule. */
export async function openBackupSource(
  deps: BackupSourceDeps,
  job: RestoreJob,
  of: BackupRestoreOf,
  schedule: string,
): Promise<PlanningSource> {
  const { signal } = job.own;
  const backup = await openScheduledBackup(deps, job, schedule);
  const contents = await readContents(backup, of, job.restore.spec, signal);
  return {
    plan: (cluster) => planRestore({ ...cluster, contents }),
    stream: await createDiskStreamer(deps, job, backup),
    async fill(image, { uid, metadataBytes = 0 }) {
      const item = requireItem(backup, uid);
      const amount = { verb: 'read', totalBytes: item.sizeBytes };
      const content = withProgressReports(
        systemClock,
        backup.directory.read(item, signal),
        amount,
        (reading, byteProgress) => job.report(`${nameSubject(item)}: ${reading}`, { reading, byteProgress }),
      );
      await uploadDisk(job.user, image, metadataBytes, batchChunks(content));
    },
  };
}

/** A backup that a client reads, and uploads on request, as far as the members cannot read it by themselves. */
export async function openUploadSource(deps: BackupSourceDeps, job: RestoreJob): Promise<PlanningSource> {
  const { own, report } = job;
  const { namespace, name } = nameContentsSecret(job.restore);
  const readPacked = async () => (await read({ ...own, namespace }, secrets, name))?.data?.['contents'];
  await report('waiting for a client to upload the objects');
  const isUploaded = async (): Promise<boolean> => (await readPacked()) !== undefined;
  if (!(await job.whileIdle(() => poll(own, uploadTimeoutMs, isUploaded)))) throw new Error(noUploadMessage);
  const contents = unpackContents((await readPacked()) ?? '');
  // The status has room for one request.
  const serially = oneAtATime();
  return {
    plan: (cluster) => planRestore({ ...cluster, contents }),
    stream: await findScheduledStream(deps, job),
    fill: (image, item) =>
      serially(async () => {
        const upload = { uid: item.uid, image: image.metadata.name };
        await report(`waiting for a client to upload ${item.name}`, { upload });
        await awaitUpload(own, image, item.name, trackProgress());
        await report(`received ${item.name}`, { upload: undefined });
      }),
  };
}
