import type { Instance } from '../generated/instance.ts';

/**
 * Whether the first instance is taking over the disk of `former` through a rename. Never true if it has its own disk
 * already.
 */
export function isHeirOf({ metadata, spec, status }: Instance, former: Instance): boolean {
  if (
    spec.renamedFrom !== former.metadata.name ||
    metadata.namespace !== former.metadata.namespace ||
    metadata.deletionTimestamp !== undefined
  )
    return false;
  const promised = former.status?.renamedTo;
  return promised === undefined ? status?.imageDigest === undefined : promised.uid === metadata.uid;
}
