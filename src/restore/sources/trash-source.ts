import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { BackupRestoreTrashItem } from '../../api/generated/backup-restore.ts';
import { storagePools, trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { resourcePath } from '../../api/resource.ts';
import { metadataBytesHeader } from '../../api/storage/snapshot-content.ts';
import { sendContent } from '../../runtime/send-content.ts';
import { uploadDisk } from '../apply/stage-disk.ts';
import { canHandOver, checkSnapshots, handOverDisk } from '../apply/take-from-trash.ts';
import { read } from '../client.ts';
import { findObject } from '../kinds.ts';
import { isUp } from '../plan/plan-refill.ts';
import { planRestore } from '../plan/plan-restore.ts';
import {
  isInstance,
  isOnline,
  type ClusterFacts,
  type RestorePlan,
  type Subject,
} from '../plan/restore-plan.ts';
import { remove, type Job } from '../restore-job.ts';
import type { Item } from './read-contents.ts';
import type { PlanningSource } from './source.ts';

/** A placeholder for the digest until a plan needs the content, because computing the digest reads the whole disk. */
const unknownDigest = `sha256:${'0'.repeat(64)}`;
const reportEveryBytes = 256 * 1024 ** 2;

/** A TrashItem as the source of a restore. A new object gets the item's own disk if it can; all others get a copy. */
export async function openTrashSource(job: Job, wanted: BackupRestoreTrashItem): Promise<PlanningSource> {
  // Read as the requester, who must have permission to read the item.
  const item = await read(
    { ...job.user, namespace: wanted.namespace ?? job.user.namespace },
    trashItems,
    wanted.name,
  );
  if (item === undefined || item.metadata.deletionTimestamp !== undefined)
    throw new Error(`${wanted.name} is no longer in the trash`);
  const subject = JSON.parse(item.spec.manifest) as Subject; // the API validates the object at its creation
  const type = isInstance(subject) ? subject.spec.type : undefined;
  let disk: Item = {
    ...item.spec.of,
    uid: subject.metadata.uid ?? '',
    digest: unknownDigest,
    sizeBytes: 0,
    type,
  };
  let isHandedOver = false;
  const request = { method: 'GET', path: `${resourcePath(trashItems, item.metadata)}/content` } as const;
  const open = (): Promise<IncomingMessage> => sendContent(job.own.endpoint, request, job.own.signal);
  return {
    async plan(cluster) {
      const plan = (): RestorePlan =>
        planRestore({ ...cluster, contents: { objects: [subject], items: [disk] } });
      const draft = plan();
      const [planned] = [...draft.volumes, ...draft.instances];
      checkMembers(item, planned?.member, cluster);
      isHandedOver = planned !== undefined && canHandOver(item, planned, cluster);
      if (planned !== undefined && isHandedOver) await checkSnapshots(job, item, planned, cluster);
      if (disk.digest === unknownDigest && (!isHandedOver || draft.images.length > 0))
        disk = { ...disk, ...(await measure(job, await open())) };
      const isLeft = !isHandedOver && item.spec.snapshots?.[0] !== undefined;
      const note = `its disk is copied, so its snapshots stay in trash item ${wanted.name}`;
      return { ...plan(), notes: [...(isLeft ? [note] : []), ...draft.notes] };
    },
    fill: async (image, { metadataBytes = 0 }) => uploadDisk(job.user, image, metadataBytes, await open()),
    async handOver(planned) {
      if (isHandedOver) await handOverDisk(job, item, planned);
      return isHandedOver;
    },
    async finish({ own }) {
      if (isHandedOver) await remove(own, trashItems, item);
    },
  };
}

function checkMembers({ spec }: TrashItem, target: string | undefined, cluster: ClusterFacts): void {
  const { member = findObject(cluster.pools, storagePools, spec.pool)?.status?.keeper ?? '' } = spec;
  if (!isUp(cluster.members, member))
    throw new Error(`its disk is on member ${member}, which is offline; try again when that is back`);
  if (target !== undefined && !isOnline(cluster, target))
    throw new Error(
      `it has to be on member ${target}, which is evacuated or offline; try again when that is back`,
    );
}

async function measure(
  job: Job,
  response: IncomingMessage,
): Promise<Pick<Item, 'digest' | 'metadataBytes' | 'sizeBytes'>> {
  const hash = createHash('sha256');
  let [sizeBytes, reportAtBytes] = [0, 0];
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if (sizeBytes >= reportAtBytes) {
      await job.report(`reading its disk: ${humanizeBytes(sizeBytes)} so far`);
      reportAtBytes += reportEveryBytes;
    }
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  const metadataBytes = Number(response.headers[metadataBytesHeader]);
  return { digest: `sha256:${hash.digest('hex')}`, sizeBytes, metadataBytes };
}
