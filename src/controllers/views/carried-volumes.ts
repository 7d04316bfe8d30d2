import type { Instance } from '../../api/generated/instance.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isRenamePair } from '../../api/placement/is-renamed-from.ts';
import { isVolumeOnOrMovingTo } from '../../api/placement/move.ts';
import { reservationOfVolume, type Reservation } from '../../api/placement/reservations.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { listWriters } from '../../api/storage/volume-writers.ts';
import type { ControllerInformers } from '../informers.ts';
import type { References } from './references.ts';
import { findSharedPool } from './shared-storage.ts';

interface Sources {
  readonly informers: ControllerInformers;
  readonly references: References;
}

/** Returns the instance's volumes that exist only on its member. */
export function listLocalVolumes(
  instance: Instance,
  { informers, references }: Sources,
): readonly StorageVolume[] {
  return references
    .keysNamedBy(instance, storageVolumes)
    .toSorted()
    .flatMap((key) => informers.storageVolumes.get(key) ?? [])
    .filter(({ status }) => status?.path !== undefined && status.member === instance.status?.member)
    .filter(({ spec }) => findSharedPool(informers, spec.pool) === undefined);
}

/** Returns the volumes that are copied when the instance moves: those on its member that no other instance uses. */
export function listVolumesCopiedOnMove(
  instance: Instance,
  { informers, references }: Sources,
): readonly StorageVolume[] {
  return listLocalVolumes(instance, { informers, references }).filter((volume) => {
    const count = references.countUsers(storageVolumes, keyOf(volume));
    if (count !== 2) return count === 1;
    return references.instancesOf(storageVolumes, volume.metadata).some((one) => isRenamePair(instance, one));
  });
}

/** Returns the space that these instances' volumes would reserve on their planned targets. */
export function plannedVolumeReservations(
  planned: Iterable<readonly [key: string, target: string]>,
  sources: Sources,
): readonly Reservation[] {
  return [...planned].flatMap(([key, target]) => {
    const instance = sources.informers.instances.get(key);
    return (instance === undefined ? [] : listVolumesCopiedOnMove(instance, sources))
      .filter((volume) => !isVolumeOnOrMovingTo(volume, target))
      .map((volume) => ({ ...reservationOfVolume(volume), member: undefined, target }));
  });
}

/** Returns the other volumes that have the same name in the same pool, on any member. */
export function listSameNamedVolumes(
  volume: Pick<StorageVolume, 'metadata' | 'spec'>,
  informers: ControllerInformers,
): readonly StorageVolume[] {
  const { metadata, spec } = volume;
  return informers.storageVolumes
    .list()
    .filter(
      (other) =>
        other.metadata.namespace === metadata.namespace &&
        other.metadata.name !== metadata.name &&
        other.spec.pool === spec.pool &&
        nameInPool(other) === nameInPool(volume),
    );
}

export function countWriters(
  { informers, references }: Sources,
  { metadata }: Pick<StorageVolume, 'metadata'>,
): number {
  const getProfile = (name: string) => informers.profiles.get(formatKey({ ...metadata, name }));
  return listWriters(metadata.name, references.instancesOf(storageVolumes, metadata), getProfile).length;
}
