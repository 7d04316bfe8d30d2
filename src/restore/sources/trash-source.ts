import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { hasFeature } from '../../api/cluster/features.ts';
import { findCondition } from '../../api/conditions.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { BackupRestoreTrashItem } from '../../api/generated/backup-restore.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { storagePools, trashItems, instances, snapshots } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { resourcePath } from '../../api/resource.ts';
import { metadataBytesHeader } from '../../api/storage/snapshot-content.ts';
import { isStrayItem, readManifest } from '../../api/storage/trash.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import { placementTimeoutMs } from '../apply/deliver-disk.ts';
import { uploadDisk } from '../apply/stage-disk.ts';
import { checkSnapshotPermissions, handOverDisk, isItemAlreadyRestored } from '../apply/take-from-trash.ts';
import { read, waitUnlessFailing } from '../client.ts';
import { findObject, findResource } from '../kinds.ts';
import { planFromTrash } from '../plan/plan-from-trash.ts';
import { isOnlineOrEvacuated } from '../plan/plan-refill.ts';
import { isOnline, type ClusterFacts, type RestorePlan, type PlannedDisk } from '../plan/restore-plan.ts';
import { type RestoreJob, listExistingObjects, patch } from '../restore-job.ts';
import type { Item } from './read-contents.ts';
import type { PlanningSource } from './source.ts';
import { chooseAttachedVolumeItems, readItem, reserveItem } from './trash-items.ts';

const reportEveryBytes = 256 * 1024 ** 2;

/** TrashItems as the source of a restore. An object gets an item's own disk if it can, and otherwise a copy. */
export async function openTrashSource(
  job: RestoreJob,
  { name }: BackupRestoreTrashItem,
): Promise<PlanningSource> {
  const root = await readItem(job, name);
  await awaitFirstDisk(job, root);
  /** Both are keyed by the uid of the object that had the disk. */
  const items = new Map<string, TrashItem>();
  const measured = new Map<string, Awaited<ReturnType<typeof measure>>>();
  const open = (uid: string): Promise<IncomingMessage> => {
    const path = `${resourcePath(trashItems, (items.get(uid) ?? root).metadata)}/content`;
    return sendStreamingRequest(job.own.endpoint, { method: 'GET', path }, job.own.signal);
  };
  return {
    async plan(cluster) {
      const companions = await chooseAttachedVolumeItems(job, root, cluster);
      items.clear();
      for (const item of [root, ...companions.items]) items.set(readManifest(item).metadata.uid ?? '', item);
      const present = await listExistingObjects(job, snapshots);
      const plan = (): RestorePlan =>
        planFromTrash({ ...cluster, keepsSpec: isStrayItem(root) }, items, measured, present);
      const draft = plan();
      const disks = [...draft.volumes, ...draft.instances];
      for (const planned of disks)
        await check(job, items.get(planned.original.metadata.uid ?? '') ?? root, planned, cluster);
      for (const { item } of [...disks, ...draft.images])
        if (item !== undefined && !measured.has(item.uid))
          measured.set(item.uid, await measure(job, await open(item.uid)));
      return { ...plan(), notes: [...companions.notes, ...draft.notes] };
    },
    fill: async (image, { uid, metadataBytes = 0 }) =>
      uploadDisk(job.user, image, metadataBytes, await open(uid)),
    async handOver(planned) {
      if (planned.trashItem !== undefined) await handOverDisk(job, planned.trashItem, planned);
      return planned.trashItem !== undefined;
    },
  };
}

/** Git or a set may have recreated the instance just now. If it gets no disk, the plan says so. */
async function awaitFirstDisk(
  { own, restore: { spec } }: RestoreJob,
  { spec: { of } }: TrashItem,
): Promise<void> {
  const existing =
    of.kind === 'Instance' && spec.overwrite === true
      ? await read(own, instances, spec.to?.name ?? of.name)
      : undefined;
  const isSettled = ({ status }: Instance): boolean =>
    status?.imageDigest !== undefined || findCondition(status, 'Placed')?.status === 'False';
  if (existing !== undefined)
    await waitUnlessFailing(own, instances, existing, isSettled, placementTimeoutMs).catch(() => undefined);
}

async function check(
  job: RestoreJob,
  item: TrashItem,
  planned: PlannedDisk,
  cluster: ClusterFacts,
): Promise<void> {
  const { existing, trashItem } = planned;
  if (await isItemAlreadyRestored(job, item))
    throw new Error(`another restore has taken ${item.metadata.name}`);
  checkMembers(item, planned.member, cluster);
  if (trashItem !== undefined) await checkSnapshotPermissions(job, item, planned, cluster);
  // The controller swaps with its own permissions.
  if (existing !== undefined) await patch(job.user, findResource(existing), existing, {}, true);
  if (hasFeature(cluster, 'trashSwaps')) await reserveItem(job, item);
}

function checkMembers({ spec }: TrashItem, target: string | undefined, cluster: ClusterFacts): void {
  const { member = findObject(cluster.pools, storagePools, spec.pool)?.status?.keeper ?? '' } = spec;
  if (!isOnlineOrEvacuated(cluster.members, member))
    throw new Error(`its disk is on member ${member}, which is offline; try again when that is back`);
  if (target !== undefined && !isOnline(cluster, target))
    throw new Error(
      `it has to be on member ${target}, which is evacuated or offline; try again when that is back`,
    );
}

async function measure(
  job: RestoreJob,
  response: IncomingMessage,
): Promise<Pick<Item, 'digest' | 'metadataBytes' | 'sizeBytes'>> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  let reportAtBytes = 0;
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
