import { instanceProfiles, instanceType } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { images, instances, snapshots, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { emptyDiskSource } from '../../api/instance/adoption.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { systemClock } from '../../base/clock.ts';
import { isReady, poll, read, waitUnlessFailing, type Client } from '../client.ts';
import { findResource } from '../kinds.ts';
import {
  isInstance,
  withImage,
  type PlannedDisk,
  type StagedDisk,
  type InstanceOrVolume,
} from '../plan/restore-plan.ts';
import { createWithRestoreMarker, patch, update, type RestoreJob } from '../restore-job.ts';
import { unknownDigest } from '../sources/read-contents.ts';
import type { RestoreSource } from '../sources/source.ts';
import { deliverDisk, trackProgress, type Delivery } from './deliver-disk.ts';
import { fillObject } from './fill-object.ts';
import { releaseImage, stageDisk } from './stage-disk.ts';

/** How long to wait for the snapshots of a just-deleted object with the same name to be removed. */
const namesakeMs = 30_000;

/** Creates a new instance or volume, and waits until its member has the disk. */
export async function createDisk(
  job: RestoreJob,
  source: RestoreSource,
  planned: PlannedDisk,
): Promise<void> {
  const { object, item, member, staged } = planned;
  if (staged !== undefined) return createFromImages(job, source, planned, staged);
  if ((await source.handOver?.(planned)) === true) return;
  if (item === undefined) {
    if (isInstance(object)) throw new Error(`the backup lacks the disk of ${object.metadata.name}`);
    await createWithRestoreMarker(job, storageVolumes, object);
    return;
  }
  if (!isInstance(object)) {
    const create = ({ name }: { readonly name: string }) =>
      createFromImage(job, planned, name) as Promise<StorageVolume>; // it is created from `object`
    await fillObject(job, source, { resource: storageVolumes, item, member, create });
    return;
  }
  // Create the instance with `status.recovery`, as if it had lost its disk, so that its member fetches the disk from the
  // backup. The instance then still refers to its original Image, and the temporary Image of the disk can be deleted.
  const instance = await createUnplacedInstance(job, object);
  await job.report(`placing instance ${object.metadata.name}`);
  await placeRestoredInstance(job, planned, instance, {
    recovery: { backup: job.restore.spec.backup, digest: item.digest ?? unknownDigest },
  });
  const delivery: Delivery = {
    stream: async (placed, wait) => (await source.stream?.(placed, item.uid, wait)) === true,
    async stage(on) {
      const staged = await stageDisk(job, item, on, (empty) => source.fill(empty, item));
      await job.report(`unpacking ${describeSnapshotSource(buildTargetReference(object))}`);
      return staged;
    },
  };
  const image = await deliverDisk(job.own, instance, delivery, trackProgress());
  if (image !== undefined) await releaseImage(job, image);
}

/**
 * Creates the snapshots first and the instance or volume last, so that this last write commits the restore. If it never
 * happens, the snapshots are deleted as abandoned.
 */
async function createFromImages(
  job: RestoreJob,
  source: RestoreSource,
  planned: PlannedDisk,
  staged: StagedDisk,
): Promise<void> {
  const { own } = job;
  const pending: Snapshot[] = [];
  for (const { object, image } of staged.snapshots) {
    const { name } = object.metadata;
    await awaitFreeName(own, object);
    // The creation order must be kept, and snapshots are sorted by their creation time in seconds, and then by name.
    if (name < (pending.at(-1)?.metadata.name ?? '')) await systemClock.sleep(1_000, own.signal);
    pending.push(
      await createWithRestoreMarker(job, snapshots, {
        ...object,
        spec: { ...object.spec, image: image.metadata.name },
      }),
    );
  }
  const follow = (seen: Snapshot | InstanceOrVolume): boolean => (source.follow?.(seen), isReady(seen));
  const subject = await createFromImage(job, planned, staged.image.metadata.name);
  follow(subject);
  const { member } = (await waitUnlessFailing(own, findResource(subject), subject, follow)).status ?? {};
  for (const [index, snapshot] of pending.entries()) {
    const { image = staged.image } = staged.snapshots[index] ?? {};
    // A leader of an earlier release does not send a snapshot's Image to the snapshot's member.
    await patch(own, images, image, { spec: { source: { member } } }).catch(() => undefined);
    await waitUnlessFailing(own, snapshots, snapshot, follow);
    await releaseImage(job, image);
  }
  // Keep the Image for an instance, which refers to it permanently, and needs its templates after a copy or a move.
  await releaseImage(job, staged.image, isInstance(subject));
}

/** Returns false if a snapshot of a deleted object with the same name still has this name. */
export function awaitFreeName(own: Client, { metadata }: Snapshot): Promise<boolean> {
  return poll(own, namesakeMs, async () => (await read(own, snapshots, metadata.name)) === undefined);
}

/**
 * Creates an object whose disk comes from the Image. A volume gets a requested member, because the controller would
 * otherwise wait for an instance to use it. If an instance already uses it, the controller places it on that instance's
 * member.
 */
export async function createFromImage(
  job: RestoreJob,
  { object, member }: PlannedDisk,
  image: string,
): Promise<InstanceOrVolume> {
  const subject = await createWithRestoreMarker(job, findResource(object), withImage(object, image));
  if (isInstance(subject) || subject.spec.member !== undefined) return subject;
  if (member === undefined) throw new Error(`no member is available for volume ${subject.metadata.name}`);
  return update(job.own, subject, ({ status }) =>
    status?.member === undefined ? { status: { requestedMember: member } } : undefined,
  );
}

/**
 * Creates the instance with a reference to a nonexistent profile, so that it is not placed and gets no empty disk.
 * `place` removes that reference.
 */
export function createUnplacedInstance(job: RestoreJob, object: Instance): Promise<Instance> {
  const profiles = [...instanceProfiles(object.spec), `restore-${job.restore.metadata.uid ?? ''}`];
  // The API requires `spec.from` on a container that has no image.
  const isBare = object.spec.image === undefined && instanceType(object.spec) === 'container';
  const spec = { ...object.spec, running: false, profiles, ...(isBare && { from: emptyDiskSource }) };
  return createWithRestoreMarker(job, instances, { ...object, spec });
}

/** Sets the status of an instance that has had a disk before, and releases the instance to the scheduler. */
export async function placeRestoredInstance(
  { own, user }: RestoreJob,
  planned: PlannedDisk,
  instance: Instance,
  more: object,
): Promise<void> {
  const { object, original, pool } = planned as PlannedDisk<Instance>; // the instance was created from it
  const {
    rebuildOnImageUpdate,
    image = '',
    profiles = null,
    rebuild: rebuilt,
    restore: restored,
  } = object.spec;
  // With `rebuildOnImageUpdate`, record the Image's current digest, because an older one would trigger a rebuild at once.
  const followed = rebuildOnImageUpdate === true ? await read(own, images, image) : undefined;
  const { driver = 'dir' } = (await own.clusterApi.get(storagePools, { name: pool }, own.signal))?.spec ?? {};
  const imageDigest = followed?.status?.digest ?? original.status?.imageDigest ?? 'none';
  const sharedPool = isSharedDriver(driver) ? pool : undefined;
  await patch(own, instances, instance, { status: { imageDigest, sharedPool, rebuilt, restored, ...more } });
  await patch(user, instances, instance, { spec: { profiles } });
}
