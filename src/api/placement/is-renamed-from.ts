import type { Instance } from '../generated/instance.ts';
import { isBoundTo } from '../source-binding.ts';

/** Whether `spec.renamedFrom` of the first instance means `former`, and not an earlier instance of that name. */
export function isRenameSource(successor: Instance, former: Instance): boolean {
  const { metadata, spec } = successor;
  if (spec.renamedFrom !== former.metadata.name || metadata.namespace !== former.metadata.namespace)
    return false;
  // A handover that has begun is completed, even if an earlier release began it.
  const promised = former.status?.renamedTo;
  return (promised !== undefined && promised.uid === metadata.uid) || isBoundTo(successor, former);
}

/**
 * Whether the first instance is taking over the disk of `former` through a rename. Never true if it has its own disk
 * already.
 */
export function isRenamedFrom(successor: Instance, former: Instance): boolean {
  const { metadata, status } = successor;
  if (!isRenameSource(successor, former) || metadata.deletionTimestamp !== undefined) return false;
  const promised = former.status?.renamedTo;
  return promised === undefined ? status?.imageDigest === undefined : promised.uid === metadata.uid;
}

/** Whether the two are the old and the new name of one instance, which count as one user of its volumes. */
export function isRenamePair(instance: Instance, other: Instance): boolean {
  const { uid } = instance.metadata;
  return isRenamedFrom(other, instance) || (uid !== undefined && other.status?.renamedTo?.uid === uid);
}
