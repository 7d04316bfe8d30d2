import type { PoolObservation, PoolRef, StorageStep } from './driver.ts';

/** Returns the steps that this member's part of a pool needs before volumes can be created in it. */
export function planPool(
  observed: PoolObservation,
  desired: { readonly sizeBytes?: number } = {},
): readonly StorageStep[] {
  if (!observed.exists) return [{ action: 'createPool', ...desired }];
  return observed.hasLeftovers ? [{ action: 'removeLeftovers' }] : [];
}

/** Returns why a pool that was created is missing from its location, or undefined if it is there. */
export function explainMissingPool(
  { name, source }: Pick<PoolRef, 'name' | 'source'>,
  { exists, occupant }: PoolObservation,
): string | undefined {
  if (exists) return undefined;
  // After a boot, an instance can look for its pool before the pool agent has mounted it.
  const found =
    occupant === undefined ? 'its files are missing or not mounted yet' : `pool ${occupant} is there instead`;
  return `pool ${name} was created at ${source}, but ${found}: check that its disk is mounted. The pool is not recreated; it is used again once it is back`;
}

export function planVolumeRemoval(name: string, observed: PoolObservation): readonly StorageStep[] {
  const isThere = hasVolume(observed, name) || observed.snapshots.some(({ volume }) => volume === name);
  return isThere || observed.inTransfer?.includes(name) === true ? [{ action: 'deleteVolume', name }] : [];
}

/** Returns the names of all volumes with any data in the pool, even if that is only a snapshot left by a deletion. */
export function listVolumesWithData({
  volumes,
  snapshots,
  inTransfer = [],
}: PoolObservation): readonly string[] {
  return [
    ...new Set([...volumes.map(({ name }) => name), ...snapshots.map(({ volume }) => volume), ...inTransfer]),
  ];
}

function hasVolume({ volumes }: PoolObservation, name: string): boolean {
  return volumes.some((volume) => volume.name === name);
}
