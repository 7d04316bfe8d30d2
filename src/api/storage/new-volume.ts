import { findCondition, isTrue } from '../conditions.ts';
import { storageVolumes } from '../generated/resources.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { nameInPool } from './name-in-pool.ts';

/**
 * Returns the object for a new volume, or why its name is taken. If only another member or pool has a volume of that name,
 * the volume keeps the name in its pool, and its object gets a different one.
 */
export function buildNewVolume(
  { name, namespace }: { readonly name: string; readonly namespace: string },
  spec: StorageVolume['spec'],
  member: string | undefined,
  others: readonly StorageVolume[],
): StorageVolume | string {
  const mayMeet = (other: StorageVolume): boolean =>
    member === undefined || (other.status?.member ?? other.spec.member ?? member) === member;
  if (others.some((other) => nameInPool(other) === name && other.spec.pool === spec.pool && mayMeet(other)))
    return `pool ${spec.pool} already has a volume "${name}"; a second one must be on another member`;
  const { apiVersion, kind } = storageVolumes;
  if (!others.some(({ metadata }) => metadata.name === name))
    return { apiVersion, kind, metadata: { namespace, name }, spec };
  const metadata = { namespace, name: `${name.slice(0, 56)}-${crypto.randomUUID().slice(0, 6)}` };
  return { apiVersion, kind, metadata, spec: { ...spec, volumeName: name } };
}

/** Returns why the volume has no disk to take a snapshot of; undefined if it has one, or is about to. */
export function explainNotCreated(volume: StorageVolume): string | undefined {
  const { status } = volume;
  if (status?.path !== undefined || (status?.member !== undefined && !isTrue(status, 'Stalled')))
    return undefined;
  const why =
    status?.member === undefined ? 'no instance has used it' : findCondition(status, 'Ready')?.message;
  return `volume "${nameInPool(volume)}" has not been created yet${why === undefined ? '' : `: ${why}`}`;
}
