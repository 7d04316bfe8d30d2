// Gives the disk of a TrashItem to a new instance or volume, by a rename in its pool.
import { ignoreReasons } from '../../api/api-error.ts';
import { resourceQuotas } from '../../api/builtin.ts';
import { isTrue, findCondition } from '../../api/conditions.ts';
import { instances, snapshots, storageVolumes, trashItems } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem, TrashItemSpec } from '../../api/generated/trash-item.ts';
import { snapshotFinalizer } from '../../api/names.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { nameDiskOf } from '../../api/storage/disk-names.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import type { StorageQuota } from '../../api/storage/trash-drops.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { isReady, listAll, poll, dryRunCreate, waitUnlessFailing, read } from '../client.ts';
import { findResource, selectKind } from '../kinds.ts';
import {
  buildSnapshot,
  isInstance,
  type ClusterFacts,
  type PlannedDisk,
  type InstanceOrVolume,
} from '../plan/restore-plan.ts';
import { listExistingObjects, patchIfUnchanged, type RestoreJob, patch } from '../restore-job.ts';
import {
  awaitFreeName,
  createFromImage,
  createUnplacedInstance,
  placeRestoredInstance,
} from './create-disks.ts';
import { placementTimeoutMs } from './deliver-disk.ts';
import { isKeptExpired } from '../../api/declared/expired.ts';

type Kept = NonNullable<TrashItemSpec['snapshots']>[number];

const snapshotsMs = 10_000;
const snapshotCount = 'count/snapshots.muster.dev';

/** Checks that the requester may create the snapshots, because the controller recreates them with its own permissions. */
export async function checkSnapshotPermissions(
  job: RestoreJob,
  { spec }: TrashItem,
  { object }: PlannedDisk,
  { present }: ClusterFacts,
): Promise<void> {
  const kept = (spec.snapshots ?? []).filter(
    ({ expiresAt }) => expiresAt === undefined || expiresAt > spec.erasedAt,
  );
  if (kept[0] === undefined) return;
  for (const { metadata, status } of selectKind<StorageQuota>(present, resourceQuotas))
    if (
      Number(status?.used?.[snapshotCount] ?? 0) + kept.length >
      Number(status?.hard?.[snapshotCount] ?? Infinity)
    )
      throw new Error(
        `its ${kept.length} snapshots would exceed quota ${metadata.name}; delete some others first`,
      );
  await dryRunCreate(job.user, snapshots, buildSnapshot(object, kept[0])).catch(
    ignoreReasons('AlreadyExists'),
  );
}

/**
 * Creates the object, which waits for its disk, and asks the member to rename the item's disk for it. The item refers
 * to the disk until the restore is committed, so an undo loses nothing.
 */
export async function handOverDisk(job: RestoreJob, item: TrashItem, planned: PlannedDisk): Promise<void> {
  const { object } = planned;
  const subject = isInstance(object)
    ? await createUnplacedInstance(job, object)
    : await createWaitingVolume(job, item, planned);
  const own = { ...job.own, namespace: item.metadata.namespace ?? '' };
  const nextDisk = nameDiskOf(subject);
  await job.report(`renaming the disk of ${object.metadata.name}`);
  await retryOnConflict(async () => {
    const idle = await waitUnlessFailing(
      own,
      trashItems,
      item,
      ({ status }) => !status?.nextDisk,
      placementTimeoutMs,
    );
    if (await isItemAlreadyRestored(job, idle))
      throw new Error(`another restore is taking ${item.metadata.name}`);
    await patchIfUnchanged(own, trashItems, idle, { status: { nextDisk } });
  });
  await waitUnlessFailing(
    own,
    trashItems,
    item,
    ({ status }) => status?.disk === nextDisk,
    placementTimeoutMs,
  );
  for (const kept of item.spec.snapshots ?? []) await recreateSnapshot(job, subject, kept);
  await awaitDisk(job, item, planned, subject);
}

/** Whether an earlier restore has renamed the disk for an object that still exists. */
export async function isItemAlreadyRestored(
  { own }: RestoreJob,
  { spec, status }: TrashItem,
): Promise<boolean> {
  if (status?.disk === undefined) return false;
  const all = await listAll<InstanceOrVolume>(own, spec.of.kind === 'Instance' ? instances : storageVolumes);
  return all.some((one) => nameDiskOf(one) === status.disk);
}

/** Creates a volume from an Image that never arrives. While its member waits for that Image, it finds the renamed disk. */
async function createWaitingVolume(
  job: RestoreJob,
  item: TrashItem,
  planned: PlannedDisk,
): Promise<InstanceOrVolume> {
  const volume = await createFromImage(job, planned, `restore-${job.restore.metadata.uid ?? ''}`);
  const isPlaced = ({ status }: InstanceOrVolume): boolean => status?.member !== undefined;
  const { status } = await waitUnlessFailing(
    job.own,
    findResource(volume),
    volume,
    isPlaced,
    placementTimeoutMs,
  );
  if ((item.spec.member ?? status?.member) !== status?.member)
    throw new Error(
      `its disk is on member ${item.spec.member ?? ''}, but an instance on ${status?.member ?? ''} uses that name; pass --as NAME`,
    );
  return volume;
}

/** Places an instance, and waits until the member has found the disk and its snapshots. */
async function awaitDisk(
  job: RestoreJob,
  { spec: { member, inUseSince: diskSince } }: TrashItem,
  planned: PlannedDisk,
  subject: InstanceOrVolume,
): Promise<void> {
  const { own } = job;
  if (isInstance(subject)) {
    await placeRestoredInstance(job, planned, subject, {
      diskSince,
      ...(member !== undefined && { member, epoch: 1 }),
    });
    await waitUnlessFailing(
      own,
      instances,
      subject,
      (seen) => isTrue(seen.status, 'Prepared'),
      placementTimeoutMs,
    );
  } else {
    await waitUnlessFailing(own, storageVolumes, subject, isReady, placementTimeoutMs);
    await patch(own, storageVolumes, subject, { status: { diskSince } });
  }
  await awaitSnapshots(job, subject);
}

export async function awaitSnapshots(job: RestoreJob, subject: InstanceOrVolume): Promise<void> {
  const { own } = job;
  const isPending = (one: Snapshot): boolean =>
    findSource(one)?.uid === subject.metadata.uid &&
    !isReady(one) &&
    !isKeptExpired(one) &&
    findCondition(one.status, readyCondition)?.reason !== 'Gone';
  await poll(own, snapshotsMs, async () => !(await listExistingObjects(job, snapshots)).some(isPending));
}

export async function recreateSnapshot(
  { own }: RestoreJob,
  subject: InstanceOrVolume,
  kept: Kept,
): Promise<void> {
  const { apiVersion, kind, metadata } = subject;
  const plain = buildSnapshot(subject, kept);
  const namesake = await read(own, snapshots, plain.metadata.name);
  const staysTaken =
    namesake &&
    findSource(namesake)?.uid === metadata.uid &&
    namesake.metadata.deletionTimestamp === undefined;
  const isFree = namesake === undefined || (staysTaken !== true && (await awaitFreeName(own, plain)));
  const snapshot = {
    ...plain,
    metadata: {
      ...plain.metadata,
      ...(!isFree && { name: nameSnapshotOf(plain.spec.of, kept.storedUID) }),
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }],
      finalizers: [snapshotFinalizer],
    },
    spec: {
      ...plain.spec,
      capture: kept.capture,
      renamedFrom: {
        name: kept.storedName,
        uid: kept.storedUID,
        takenAt: kept.takenAt,
        sequence: kept.sequence,
      },
    },
  };
  await retryDuringElection(() => own.clusterApi.create(snapshots, snapshot, own.signal)).catch(
    ignoreReasons('AlreadyExists'),
  );
}
