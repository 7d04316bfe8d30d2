import { randomBytes } from 'node:crypto';
import { secrets } from '../../api/builtin.ts';
import { isTrue } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { BackupRestoreOf } from '../../api/generated/backup-restore.ts';
import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { systemClock } from '../../base/clock.ts';
import { poll, read, temporaryMs, waitFor } from '../../export/client.ts';
import { uploadDisk, waitForImporter } from '../../export/stage-disk.ts';
import type { OpenedBackup } from '../open-backup.ts';
import {
  nameContentsSecret,
  readContents,
  unpackContents,
  type Contents,
  type Item,
} from './read-contents.ts';
import { createMarked, reread, type Job } from './restore-job.ts';
import type { Facts, PlannedDisk, RestorePlan } from './restore-plan.ts';

/** The source of a backup's objects and content. */
export interface Source {
  readonly contents: Contents;
  /** Resolves when the Image has the item's content. */
  readonly fill: (image: Image, item: Item) => Promise<void>;
  readonly notes?: readonly string[];
  /** Completes `contents` with what only this plan needs. Returns true if the restore has to be planned again. */
  readonly prepare?: (plan: RestorePlan, facts: Facts) => Promise<boolean>;
  /** Creates a new instance or volume on the source's own disk. Returns false if the disk has to be copied instead. */
  readonly handOver?: (planned: PlannedDisk) => Promise<boolean>;
  /** Called once every disk is in place. */
  readonly finish?: (job: Job) => Promise<void>;
}

const clientPatienceMs = 5 * 60_000;
const noClient = 'no client uploaded the backup within 5 minutes';

export async function openBackupSource(job: Job, of: BackupRestoreOf, backup: OpenedBackup): Promise<Source> {
  const { user, own } = job;
  return {
    contents: await readContents(backup, of, job.restore.spec, user.signal),
    async fill(image, { uid, metadataBytes = 0 }) {
      const item = backup.index.items.find((one) => one.uid === uid);
      if (item === undefined) throw new Error(`the backup lacks the content of ${uid}`);
      await uploadDisk(user, image, metadataBytes, backup.directory.read(item, user.signal));
      await waitFor(own, images, image, ({ status }) => isTrue(status, 'Ready'));
    },
  };
}

export async function openClientSource(job: Job): Promise<Source> {
  const { own, report } = job;
  const { namespace, name } = nameContentsSecret(job.restore);
  const readPacked = async () => (await read({ ...own, namespace }, secrets, name))?.data?.['contents'];
  await report('waiting for a client to upload the objects');
  const isUploaded = async (): Promise<boolean> => (await readPacked()) !== undefined;
  if (!(await job.whileIdle(() => poll(own, clientPatienceMs, isUploaded)))) throw new Error(noClient);
  return {
    contents: unpackContents((await readPacked()) ?? ''),
    async fill(image, { uid, name: itemName }) {
      await report(`waiting for a client to upload ${itemName}`, {
        upload: { uid, image: image.metadata.name },
      });
      let activeMs = systemClock.monotonicMs();
      await waitFor(own, images, image, ({ status }) => {
        if (status?.members?.some(({ state }) => state === 'Fetching') === true)
          activeMs = systemClock.monotonicMs();
        if (systemClock.monotonicMs() - activeMs > clientPatienceMs) throw new Error(noClient);
        return isTrue(status, 'Ready');
      }).catch(async (error: unknown) => {
        const { metadata } = await reread(own, images, image).catch(() => ({ metadata: undefined }));
        const isWithdrawn = metadata === undefined || metadata.deletionTimestamp !== undefined;
        throw isWithdrawn ? new Error(`the upload of ${itemName} failed or was cancelled`) : error;
      });
      await report(`received ${itemName}`, { upload: undefined });
    },
  };
}

export async function supplyImage(job: Job, source: Source, wanted: Image, item: Item): Promise<Image> {
  const image = await createMarked(job, images, wanted);
  await waitForImporter(job.own, image);
  await source.fill(image, item);
  return image;
}

/** Stores the content of a disk on its member, as a temporary Image. */
export function stageItem(job: Job, source: Source, item: Item, member: string | undefined): Promise<Image> {
  const { apiVersion, kind } = images;
  const name = `restore-${randomBytes(4).toString('hex')}`;
  const metadata = { name, namespace: job.user.namespace, annotations: { [exportedAnnotation]: 'true' } };
  const expiresAt = formatTimestamp(systemClock.now() + temporaryMs);
  const spec = { source: { file: name, member }, digest: item.digest, type: item.type, expiresAt };
  return supplyImage(job, source, { apiVersion, kind, metadata, spec }, item);
}
