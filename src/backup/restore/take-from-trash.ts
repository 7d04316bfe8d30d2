// Gives the disk of a TrashItem to a new instance or volume, by a rename in its pool.
import { isInGroups } from '../../api/access/restriction.ts';
import { ignoreReasons } from '../../api/api-error.ts';
import { resourceQuotas } from '../../api/builtin.ts';
import { isTrue } from '../../api/conditions.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  instances,
  snapshots,
  storageVolumes,
  trashItems,
  profiles,
  restrictions,
} from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { TrashItem, TrashItemSpec } from '../../api/generated/trash-item.ts';
import { expandPresent } from '../../api/instance/expand-instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { snapshotFinalizer, restrictionName } from '../../api/names.ts';
import { referToTarget } from '../../api/operation.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { nameDiskOf } from '../../api/storage/disk-names.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { poll, read } from '../../export/client.ts';
import { isInstance, withImage, type Subject } from '../../export/plan-import.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { createUnplaced, describeMadeDisk, placementMs, requestMember } from './create-disks.ts';
import { selectKind, findObject } from './kinds.ts';
import { createMarked, patch, waitUntil, type Job, listPresent } from './restore-job.ts';
import { isOnline, type Facts, type PlannedDisk } from './restore-plan.ts';

type Kept = NonNullable<TrashItemSpec['snapshots']>[number];

interface Quota extends KubernetesObject {
  readonly status?: Partial<Record<'hard' | 'used', Record<string, string>>>;
}

const maxNamesBytes = 235;
const namesakeMs = 10_000;
const snapshotsMs = 10_000;
const snapshotCount = 'count/snapshots.muster.dev';

/** The controller recreates the snapshots, so this checks beforehand that the requester could. */
export async function checkSnapshots(
  job: Job,
  { spec }: TrashItem,
  { object }: PlannedDisk,
  { present }: Facts,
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
  const { clusterApi, signal } = job.user;
  const trial = buildSnapshot(object, kept[0]);
  await outlastElection(() => clusterApi.create(snapshots, trial, signal, { isDryRun: true })).catch(
    ignoreReasons('AlreadyExists'),
  );
}

/**
 * Creates the object, which waits for its disk, and has the disk renamed for it. The item names the disk until the restore is
 * committed, so an undo loses nothing.
 */
export async function handOverDisk(job: Job, item: TrashItem, planned: PlannedDisk): Promise<void> {
  const { object } = planned;
  const subject = isInstance(object)
    ? await createUnplaced(job, object)
    : await createWaitingVolume(job, item, planned.member, object);
  const own = { ...job.own, namespace: item.metadata.namespace ?? '' };
  const nextDisk = nameDiskOf(subject);
  await job.report(`renaming the disk of ${object.metadata.name}`);
  await retryOnConflict(async () => {
    const idle = await waitUntil(
      own,
      trashItems,
      item,
      ({ status }) => status?.nextDisk === undefined,
      placementMs,
    );
    if (await isTaken(job, idle)) throw new Error(`another restore is taking ${item.metadata.name}`);
    await patch(own, trashItems, idle, {
      metadata: { resourceVersion: idle.metadata.resourceVersion },
      status: { nextDisk },
    });
  });
  await waitUntil(own, trashItems, item, ({ status }) => status?.disk === nextDisk, placementMs);
  for (const kept of item.spec.snapshots ?? []) await recreateSnapshot(job, subject, kept);
  await awaitDisk(job, item, planned, subject);
}

/** Whether an earlier restore has renamed the disk for an object that still exists. */
async function isTaken({ own }: Job, { spec, status }: TrashItem): Promise<boolean> {
  if (status?.disk === undefined) return false;
  const resource = spec.of.kind === 'Instance' ? instances : storageVolumes;
  const { items } = await outlastElection(() => own.clusterApi.list<Subject>(resource, {}, own.signal));
  return items.some((one) => nameDiskOf({ ...one, kind: spec.of.kind }) === status.disk);
}

/** Its member waits for an Image that never comes, and meanwhile finds the disk. */
async function createWaitingVolume(
  job: Job,
  item: TrashItem,
  member: string | undefined,
  object: StorageVolume,
): Promise<StorageVolume> {
  const waiting = withImage(object, `restore-${job.restore.metadata.uid ?? ''}`) as StorageVolume; // the kind is unchanged
  const volume = await createMarked(job, storageVolumes, waiting);
  if (object.spec.member === undefined) await requestMember(job, volume, member);
  const { status } = await waitUntil(
    job.own,
    storageVolumes,
    volume,
    (seen) => seen.status?.member !== undefined,
    placementMs,
  );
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
  const { own, user } = job;
  if (isInstance(subject)) {
    const ofInstance = planned as PlannedDisk<Instance>; // the subject was created from it
    const status = {
      ...(await describeMadeDisk(job, ofInstance)),
      ...(member !== undefined && { member, epoch: 1 }),
    };
    await patch(own, instances, subject, { status });
    await patch(user, instances, subject, { spec: { profiles: ofInstance.object.spec.profiles ?? null } });
    await waitUntil(own, instances, subject, (seen) => isTrue(seen.status, 'Prepared'), placementMs);
  } else await waitUntil(own, storageVolumes, subject, ({ status }) => isTrue(status, 'Ready'), placementMs);
  const isPending = (one: Snapshot): boolean =>
    findSource(one)?.uid === subject.metadata.uid && !isTrue(one.status, 'Ready');
  await poll(own, snapshotsMs, async () => !(await listPresent(job, snapshots)).some(isPending));
}

async function recreateSnapshot({ own }: Job, subject: Subject, kept: Kept): Promise<void> {
  const {
    apiVersion,
    kind,
    metadata: { name, uid = '' },
  } = subject;
  const plain = buildSnapshot(subject, kept);
  // A snapshot of a deleted namesake may still have the name.
  const isFree = await poll(
    own,
    namesakeMs,
    async () => (await read(own, snapshots, plain.metadata.name)) === undefined,
  );
  const snapshot = {
    ...plain,
    metadata: {
      ...plain.metadata,
      ...(!isFree && { name: nameSnapshotOf(plain.spec.of, kept.storedUID) }),
      ownerReferences: [{ apiVersion, kind, name, uid }],
      finalizers: [snapshotFinalizer],
    },
    spec: {
      ...plain.spec,
      renamedFrom: { name: kept.storedName, uid: kept.storedUID, takenAt: kept.takenAt },
    },
  };
  await outlastElection(() => own.clusterApi.create(snapshots, snapshot, own.signal)).catch(
    ignoreReasons('AlreadyExists'),
  );
}

function buildSnapshot(subject: Subject, { name, description, expiresAt }: Kept): Snapshot {
  const { apiVersion, kind } = snapshots;
  const of = referToTarget(subject);
  const metadata = { namespace: subject.metadata.namespace ?? '', name: nameSnapshotOf(of, name) };
  return { apiVersion, kind, metadata, spec: { of, description, expiresAt } };
}

/** Whether the object can have the item's own disk, which stays in its pool and on its member. */
export function canHandOver(
  { spec }: TrashItem,
  { object, existing, pool, member }: PlannedDisk,
  facts: Facts,
): boolean {
  if (existing !== undefined || pool !== spec.pool) return false;
  const { namespace, present, members } = facts;
  const { devices } = isInstance(object)
    ? expandPresent(object, (name) => findObject(present, profiles, name))
    : {};
  const { size } = isInstance(object)
    ? (devices?.values().find(({ disk }) => disk?.path === '/')?.disk ?? {})
    : object.spec;
  // A quota counts the size in the spec, so a disk must not be larger.
  if (size !== undefined && parseBytes(size) < (spec.sizeBytes ?? Infinity)) return false;
  // In a pool, a disk and a snapshot share one file name.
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
