import type { PoolObservation, PoolRef, StorageStep } from './driver.ts';

/** What the member's part of a pool needs before volumes can be made in it. */
export function planPool(
  observed: PoolObservation,
  desired: { readonly sizeBytes?: number } = {},
): readonly StorageStep[] {
  if (!observed.exists) return [{ action: 'createPool', ...desired }];
  return observed.hasLeftovers ? [{ action: 'removeLeftovers' }] : [];
}

/** Why a pool that was made is not in its place; undefined when it is. Missing is not absent. */
export function explainMissing(
  { name, source }: Pick<PoolRef, 'name' | 'source'>,
  { exists, occupant }: PoolObservation,
): string | undefined {
  if (exists) return undefined;
  const found = occupant === undefined ? 'its files are missing' : `pool ${occupant} is there instead`;
  return `pool ${name} was created at ${source}, but ${found}: check that its disk is mounted. The pool is not recreated; it is used again once it is back`;
}

export function planVolumeRemoval(name: string, observed: PoolObservation): readonly StorageStep[] {
  const isThere = hasVolume(observed, name) || observed.snapshots.some(({ volume }) => volume === name);
  return isThere || observed.inTransfer?.includes(name) === true ? [{ action: 'deleteVolume', name }] : [];
}

/** The names of all volumes of which anything is in the pool, be it only a snapshot that a deletion has not reached. */
export function listTraces({ volumes, snapshots, inTransfer = [] }: PoolObservation): readonly string[] {
  return [
    ...new Set([...volumes.map(({ name }) => name), ...snapshots.map(({ volume }) => volume), ...inTransfer]),
  ];
}

function hasVolume({ volumes }: PoolObservation, name: string): boolean {
  return volumes.some((volume) => volume.name === name);
}
