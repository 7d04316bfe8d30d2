import { secrets } from '../../api/builtin.ts';
import { withProgressReports } from '../../api/formats/progress.ts';
import type { BackupRestoreOf } from '../../api/generated/backup-restore.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import { nameSubject } from '../../backup/backup-index.ts';
import {
  openBackupDestination,
  openBackupAtDestination,
  type DestinationDeps,
} from '../../backup/open-backup-destination.ts';
import { batchChunks } from '../../base/batch-chunks.ts';
import { systemClock } from '../../base/clock.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { awaitUpload, noUploadMessage, trackProgress, uploadTimeoutMs } from '../apply/deliver-disk.ts';
import { uploadDisk } from '../apply/stage-disk.ts';
import { poll, read } from '../client.ts';
import { planRestore } from '../plan/plan-restore.ts';
import type { RestoreJob } from '../restore-job.ts';
import { nameContentsSecret, readContents, unpackContents } from './read-contents.ts';
import type { PlanningSource } from './source.ts';

/** A backup that this member reads from the destination of a schedule. */
export async function openBackupSource(
  deps: DestinationDeps,
  job: RestoreJob,
  of: BackupRestoreOf,
  name: string,
): Promise<PlanningSource> {
  const { clusterApi, signal } = job.own;
  const schedule = await retryDuringElection(() => clusterApi.get(backupSchedules, { name }, signal));
  if (schedule === undefined) throw new Error(`there is no BackupSchedule ${name}`);
  const backup = await openBackupAtDestination(
    await openBackupDestination(deps, schedule, signal),
    job.restore.spec.backup,
    signal,
  );
  const contents = await readContents(backup, of, job.restore.spec, signal);
  return {
    plan: (cluster) => planRestore({ ...cluster, contents }),
    async fill(image, { uid, metadataBytes = 0 }) {
      const item = backup.index.items.find((one) => one.uid === uid);
      if (item === undefined) throw new Error(`the backup lacks the content of ${uid}`);
      const amount = { verb: 'read', totalBytes: item.sizeBytes };
      const content = withProgressReports(
        systemClock,
        backup.directory.read(item, signal),
        amount,
        (reading) => job.report(`${nameSubject(item)}: ${reading}`, { reading }),
      );
      await uploadDisk(job.user, image, metadataBytes, batchChunks(content));
    },
  };
}

/** A backup that a client reads, and uploads on request. */
export async function openUploadSource(job: RestoreJob): Promise<PlanningSource> {
  const { own, report } = job;
  const { namespace, name } = nameContentsSecret(job.restore);
  const readPacked = async () => (await read({ ...own, namespace }, secrets, name))?.data?.['contents'];
  await report('waiting for a client to upload the objects');
  const isUploaded = async (): Promise<boolean> => (await readPacked()) !== undefined;
  if (!(await job.whileIdle(() => poll(own, uploadTimeoutMs, isUploaded)))) throw new Error(noUploadMessage);
  const contents = unpackContents((await readPacked()) ?? '');
  return {
    plan: (cluster) => planRestore({ ...cluster, contents }),
    async fill(image, item) {
      const upload = { uid: item.uid, image: image.metadata.name };
      await report(`waiting for a client to upload ${item.name}`, { upload });
      await awaitUpload(own, image, item.name, trackProgress());
      await report(`received ${item.name}`, { upload: undefined });
    },
  };
}
