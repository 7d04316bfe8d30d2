import type { Instance } from '../generated/instance.ts';

/**
 * Whether the first instance is taking over the disk of `former` through a rename. Never true if it has its own disk
 * already.
 */
export function isRenamedFrom({ metadata, spec, status }: Instance, former: Instance): boolean {
  if (
    spec.renamedFrom !== former.metadata.name ||
    metadata.namespace !== former.metadata.namespace ||
    metadata.deletionTimestamp !== undefined
  )
    return false;
  const promised = former.status?.renamedTo;
  return promised === undefined ? status?.imageDigest === undefined : promised.uid === metadata.uid;
}

/** Whether the two are the old and the new name of one instance, which count as one user of its volumes. */
export function isRenamePair(instance: Instance, other: Instance): boolean {
  const { uid } = instance.metadata;
  return isRenamedFrom(other, instance) || (uid !== undefined && other.status?.renamedTo?.uid === uid);
}
