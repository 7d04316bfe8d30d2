import type { Instance } from '../../api/generated/instance.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { nameInPool } from '../../api/name-in-pool.ts';
import { keyBeside, keyOf } from '../../api/resource.ts';
import { volumesOf } from '../../reconcilers/instance/devices.ts';
import type { ControllerInformers } from '../informers.ts';
import type { References } from './references.ts';
import { findSharedPool } from './shared-storage.ts';

interface Sources {
  readonly informers: ControllerInformers;
  readonly references: References;
}

/** The volumes that are copied when the instance moves: made on its member, and used by no other. */
export function listCarriedVolumes(
  instance: Instance,
  { informers, references }: Sources,
): readonly StorageVolume[] {
  return volumesOf(references.devicesOf(instance))
    .toSorted()
    .flatMap((name) => informers.storageVolumes.get(keyBeside(instance, name)) ?? [])
    .filter(({ status }) => status?.path !== undefined && status.member === instance.status?.member)
    .filter(({ spec }) => findSharedPool(informers, spec.pool) === undefined)
    .filter((volume) => references.countUsers(storageVolumes, keyOf(volume)) === 1);
}

/** The other volumes that have its name in its pool, on whichever member. */
export function listNamesakes(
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
