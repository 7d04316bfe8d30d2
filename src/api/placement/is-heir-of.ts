import type { Instance } from '../generated/instance.ts';

/** Whether the one is to have, or is getting, the disk of the other. An instance that has a disk of its own wants no other. */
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
