// Gives the disk of a TrashItem to a new instance or volume, by a rename in its pool.
import { isInGroups } from '../../api/access/restriction.ts';
import { ignoreReasons } from '../../api/api-error.ts';
import { resourceQuotas } from '../../api/builtin.ts';
import { isTrue } from '../../api/conditions.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import {
  instances,
  profiles,
  restrictions,
  snapshots,
  storageVolumes,
  trashItems,
} from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem, TrashItemSpec } from '../../api/generated/trash-item.ts';
import { expandPresent } from '../../api/instance/expand-instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { restrictionName, snapshotFinalizer } from '../../api/names.ts';
import { nameDiskOf } from '../../api/storage/disk-names.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { isReady, listAll, poll, tryCreate, waitUntil } from '../client.ts';
import { findObject, findResource, selectKind } from '../kinds.ts';
import {
  buildSnapshot,
  isInstance,
  isOnline,
  type ClusterFacts,
  type PlannedDisk,
  type Subject,
} from '../plan/restore-plan.ts';
import { listPresent, patchIfUnchanged, type Job } from '../restore-job.ts';
import { awaitFreeName, createFrom, createUnplaced, place } from './create-disks.ts';
import { placementMs } from './deliver-disk.ts';

type Kept = NonNullable<TrashItemSpec['snapshots']>[number];

interface Quota extends KubernetesObject {
  readonly status?: Partial<Record<'hard' | 'used', Record<string, string>>>;
}

const maxNamesBytes = 235;
const snapshotsMs = 10_000;
const snapshotCount = 'count/snapshots.muster.dev';

/** Checks that the requester may create the snapshots, because the controller recreates them with its own permissions. */
export async function checkSnapshots(
  job: Job,
  { spec }: TrashItem,
  { object }: PlannedDisk,
  { present }: ClusterFacts,
): Promise<void> {
  const kept = (spec.snapshots ?? []).filter(
    ({ expiresAt }) => expiresAt === undefined || expiresAt > spec.erasedAt,
  );
  if (kept[0] === undefined) return;
  for (const { metadata, status } of selectKind<Quota>(present, resourceQuotas))
    if (
      Number(status?.used?.[snapshotCount] ?? 0) + kept.length >
      Number(status?.hard?.[snapshotCount] ?? Infinity)
    )
      throw new Error(
        `its ${kept.length} snapshots would exceed quota ${metadata.name}; delete some others first`,
      );
  await tryCreate(job.user, snapshots, buildSnapshot(object, kept[0])).catch(ignoreReasons('AlreadyExists'));
}

/**
 * Creates the object, which waits for its disk, and asks the member to rename the item's disk for it. The item refers
 * to the disk until the restore is committed, so an undo loses nothing.
 */
export async function handOverDisk(job: Job, item: TrashItem, planned: PlannedDisk): Promise<void> {
  const { object } = planned;
  const subject = isInstance(object)
    ? await createUnplaced(job, object)
    : await createWaitingVolume(job, item, planned);
  const own = { ...job.own, namespace: item.metadata.namespace ?? '' };
  const nextDisk = nameDiskOf(subject);
  await job.report(`renaming the disk of ${object.metadata.name}`);
  await retryOnConflict(async () => {
    const idle = await waitUntil(own, trashItems, item, ({ status }) => !status?.nextDisk, placementMs);
    if (await isTaken(job, idle)) throw new Error(`another restore is taking ${item.metadata.name}`);
    await patchIfUnchanged(own, trashItems, idle, { status: { nextDisk } });
  });
  await waitUntil(own, trashItems, item, ({ status }) => status?.disk === nextDisk, placementMs);
  for (const kept of item.spec.snapshots ?? []) await recreateSnapshot(job, subject, kept);
  await awaitDisk(job, item, planned, subject);
}

/** Whether an earlier restore has renamed the disk for an object that still exists. */
async function isTaken({ own }: Job, { spec, status }: TrashItem): Promise<boolean> {
  if (status?.disk === undefined) return false;
  const all = await listAll<Subject>(own, spec.of.kind === 'Instance' ? instances : storageVolumes);
  return all.some((one) => nameDiskOf(one) === status.disk);
}

/** Creates a volume from an Image that never arrives. While its member waits for that Image, it finds the renamed disk. */
async function createWaitingVolume(job: Job, item: TrashItem, planned: PlannedDisk): Promise<Subject> {
  const volume = await createFrom(job, planned, `restore-${job.restore.metadata.uid ?? ''}`);
  const isPlaced = ({ status }: Subject): boolean => status?.member !== undefined;
  const { status } = await waitUntil(job.own, findResource(volume), volume, isPlaced, placementMs);
  if ((item.spec.member ?? status?.member) !== status?.member)
    throw new Error(
      `its disk is on member ${item.spec.member ?? ''}, but an instance on ${status?.member ?? ''} uses that name; pass --as NAME`,
    );
  return volume;
}

/** Places an instance, and waits until the member has found the disk and its snapshots. */
async function awaitDisk(
  job: Job,
  { spec: { member } }: TrashItem,
  planned: PlannedDisk,
  subject: Subject,
): Promise<void> {
  const { own } = job;
  if (isInstance(subject)) {
    await place(job, planned, subject, member === undefined ? {} : { member, epoch: 1 });
    await waitUntil(own, instances, subject, (seen) => isTrue(seen.status, 'Prepared'), placementMs);
  } else await waitUntil(own, storageVolumes, subject, isReady, placementMs);
  const isPending = (one: Snapshot): boolean =>
    findSource(one)?.uid === subject.metadata.uid && !isReady(one);
  await poll(own, snapshotsMs, async () => !(await listPresent(job, snapshots)).some(isPending));
}

async function recreateSnapshot({ own }: Job, subject: Subject, kept: Kept): Promise<void> {
  const { apiVersion, kind, metadata } = subject;
  const plain = buildSnapshot(subject, kept);
  const isFree = await awaitFreeName(own, plain);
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
  await outlastElection(() => own.clusterApi.create(snapshots, snapshot, own.signal)).catch(
    ignoreReasons('AlreadyExists'),
  );
}

/** Whether the object can have the item's own disk, which stays in its pool and on its member. */
export function canHandOver(
  { spec }: TrashItem,
  { object, existing, pool, member }: PlannedDisk,
  facts: ClusterFacts,
): boolean {
  if (existing !== undefined || pool !== spec.pool) return false;
  const { namespace, present, members } = facts;
  const { devices } = isInstance(object)
    ? expandPresent(object, (name) => findObject(present, profiles, name))
    : {};
  const { size } = isInstance(object)
    ? (devices?.values().find(({ disk }) => disk?.path === '/')?.disk ?? {})
    : object.spec;
  // A quota counts the size in the spec, so the disk must not be larger than that.
  if (size !== undefined && parseBytes(size) < (spec.sizeBytes ?? Infinity)) return false;
  // In a pool, the names of a disk and of its snapshot must fit into one file name together.
  const diskBytes = Math.max(
    spec.disk.length,
    nameDiskOf({ ...object, metadata: { ...object.metadata, namespace } }).length,
  );
  if (spec.snapshots?.some(({ storedName }) => diskBytes + storedName.length > maxNamesBytes) === true)
    return false;
  if (spec.member === undefined) return true;
  const holder = members.find(({ metadata }) => metadata.name === spec.member);
  const isAllowed = isInGroups(
    holder,
    findObject(present, restrictions, restrictionName)?.spec.clusterGroups,
  );
  return isAllowed && isOnline(facts, spec.member) && (member ?? spec.member) === spec.member;
}
