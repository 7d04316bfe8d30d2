import type { Instance } from '../api/generated/instance.ts';
import { instances } from '../api/generated/resources.ts';
import type { Waiter } from '../runtime/watch-until.ts';

/**
 * Deletes the new instance of a failed rename, which would otherwise take over the disk of the next instance with the
 * former name. Returns false if the handover of the disk has already begun, in which case the cluster completes the
 * rename when it can.
 */
export async function rollBackFailedRename(
  { clusterApi, signal }: Waiter,
  { metadata, spec }: Instance,
): Promise<boolean> {
  const { uid = '' } = metadata;
  const former = await clusterApi.get(instances, { ...metadata, name: spec.renamedFrom ?? '' }, signal);
  const successor = await clusterApi.get(instances, metadata, signal);
  if (
    successor?.metadata.uid !== uid ||
    successor.status?.renamedFrom !== undefined ||
    former?.status?.renamedTo?.uid === uid
  )
    return false;
  await clusterApi.delete(instances, metadata, { uid }, signal);
  return true;
}
