import { ignoreReasons } from '../../api/api-error.ts';
import { awaitsBackupReason } from '../../api/cluster/backup.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { images, instances, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { read } from '../../export/client.ts';
import { withImage } from '../../export/plan-import.ts';
import { createMarked, patch, remove, reread, waitUntil, type Job } from './restore-job.ts';
import type { PlannedDisk } from './restore-plan.ts';
import { stageItem, type Source } from './supply-content.ts';

/** The timeout for placing a restored instance. It allows the members to create a network that was just restored. */
export const placementMs = 2 * 60_000;

export async function createVolume(
  job: Job,
  source: Source,
  { object, item, member }: PlannedDisk<StorageVolume>,
): Promise<void> {
  if (item === undefined) {
    await createMarked(job, storageVolumes, object);
    return;
  }
  const image = await stageItem(job, source, item, member);
  await job.report(`unpacking volume ${object.metadata.name}`);
  const volume = await createMarked(
    job,
    storageVolumes,
    withImage(object, image.metadata.name) as StorageVolume,
  ); // the kind is unchanged
  if (object.spec.member === undefined) await requestMember(job, volume, member);
  await waitUntil(job.own, storageVolumes, volume, ({ status }) => isTrue(status, 'Ready'));
  await remove(job.own, images, image);
}

/**
 * Requests a member for the volume, because the controller would otherwise wait for the volume's first user. If the volume
 * already has a user, the controller places it on that user's member.
 */
export async function requestMember(
  { own }: Job,
  volume: StorageVolume,
  requestedMember: string | undefined,
): Promise<void> {
  if (requestedMember === undefined)
    throw new Error(`no member is available for volume ${volume.metadata.name}`);
  for (
    let seen = volume;
    seen.status?.member === undefined;
    seen = await reread(own, storageVolumes, volume)
  ) {
    const change = {
      metadata: { resourceVersion: seen.metadata.resourceVersion },
      status: { requestedMember },
    };
    if (await patch(own, storageVolumes, seen, change).catch(ignoreReasons('Conflict'))) return;
  }
}

/**
 * Creates the instance, stopped, as one that has lost its disk: its member then takes the disk from `status.recovery`. Unlike an
 * import, it keeps its own Image and needs no copy of the backup afterwards.
 */
export async function createInstance(
  job: Job,
  source: Source,
  planned: PlannedDisk<Instance>,
): Promise<Instance> {
  const { object, item } = planned;
  const { user, own } = job;
  if (item === undefined) throw new Error(`the backup lacks the disk of ${object.metadata.name}`);
  const instance = await createUnplaced(job, object);
  const recovery = { backup: job.restore.spec.backup, digest: item.digest };
  await patch(own, instances, instance, { status: { ...(await describeMadeDisk(job, planned)), recovery } });
  await patch(user, instances, instance, { spec: { profiles: object.spec.profiles ?? null } });
  await job.report(`placing instance ${object.metadata.name}`);
  const hasDisk = ({ status }: Instance): boolean => status?.recovery === undefined;
  const isAsking = ({ status }: Instance): boolean =>
    findCondition(status, 'Prepared')?.reason === awaitsBackupReason;
  // A member that already has the content begins to create the disk at once, without asking for the backup.
  const isUnderway = (seen: Instance): boolean => hasDisk(seen) || seen.status?.state === 'Preparing';
  const placed = await waitUntil(
    own,
    instances,
    instance,
    (seen) => isAsking(seen) || isUnderway(seen),
    placementMs,
  );
  const image = hasDisk(placed) ? undefined : await stageItem(job, source, item, placed.status?.member);
  await job.report(`unpacking instance ${object.metadata.name}`);
  await waitUntil(own, instances, instance, (seen) => !isAsking(seen), placementMs);
  await waitUntil(own, instances, instance, hasDisk);
  if (image !== undefined) await remove(own, images, image);
  return instance;
}

/** The instance refers to a nonexistent profile until its status is written, so that it is not placed and gets no empty disk. */
export function createUnplaced(job: Job, object: Instance): Promise<Instance> {
  const profiles = [...instanceProfiles(object.spec), `restore-${job.restore.metadata.uid ?? ''}`];
  return createMarked(job, instances, { ...object, spec: { ...object.spec, running: false, profiles } });
}

export async function describeMadeDisk(
  { own }: Job,
  { object: { spec }, original, pool }: PlannedDisk<Instance>,
) {
  // An instance with `rebuildOnImageUpdate` gets its Image's current digest, because an older digest would
  // trigger a rebuild at once.
  const followed = spec.rebuildOnImageUpdate === true ? await read(own, images, spec.image ?? '') : undefined;
  const { driver = 'dir' } = (await own.clusterApi.get(storagePools, { name: pool }, own.signal))?.spec ?? {};
  return {
    imageDigest: followed?.status?.digest ?? original.status?.imageDigest ?? 'none',
    sharedPool: isSharedDriver(driver) ? pool : undefined,
  };
}
