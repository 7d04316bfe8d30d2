import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles, clusters } from '../../api/generated/resources.ts';
import { isDenialInList, listUngrantedHostAccess } from '../../api/instance/automatic-grants.ts';
import { awaitsGrantAnnotation } from '../../api/instance/awaited-grant.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { Call } from '../call.ts';
import { getObject, listObjects } from '../objects.ts';
import { grantHostAccessToCopy, autoGrantsHostAccess } from './grants.ts';
import { clusterName } from '../../api/names.ts';

/** An Operation or a Transfer that has been created. */
export interface CopyJob {
  isCreatorOf(copy: Instance): boolean;
  follow(): Promise<void>;
}

/**
 * Runs an Operation or Transfer that creates a copy, and grants the copy the host access that `draft` requests once it has a
 * UID. A grant by name alone would pass to a later instance of that name if this member failed meanwhile.
 */
export async function copyWithGrant(
  call: Call,
  original: Instance,
  draft: Instance,
  start: (annotations?: Record<string, string>) => Promise<CopyJob>,
): Promise<void> {
  if (
    !autoGrantsHostAccess(call, draft.metadata.namespace ?? '') ||
    (await repeatsRefusal(call, original, draft))
  )
    return (await start()).follow();
  const job = await start({ [awaitsGrantAnnotation]: 'true' });
  let hasSucceeded: boolean | undefined;
  const following = job.follow();
  following.then(
    () => (hasSucceeded = true),
    () => (hasSucceeded = false),
  );
  const grant = async (): Promise<void> => {
    const { copy } = await watchUntil(call, instances, draft.metadata, (seen) => {
      if (seen !== undefined && (hasSucceeded === true || job.isCreatorOf(seen))) return { copy: seen };
      return hasSucceeded === undefined ? undefined : { copy: undefined };
    });
    if (copy !== undefined)
      await grantHostAccessToCopy(call, original, { ...draft, metadata: copy.metadata });
  };
  // A failed grant is reported only if the job fails too, because a job that needs no grant may still move the original.
  const [granted] = await Promise.allSettled([grant()]);
  await following.catch((error: unknown) => {
    throw granted.status === 'rejected' ? granted.reason : error;
  });
}

/** Whether the copy requests host access that the original was refused. The job that creates the copy then fails at once. */
async function repeatsRefusal(call: Call, original: Instance, draft: Instance): Promise<boolean> {
  const cluster = await getObject(call, clusters, clusterName);
  const listOf = async (one: Instance) => {
    const known = await listObjects({ ...call, namespace: one.metadata.namespace ?? '' }, profiles);
    return listUngrantedHostAccess(cluster, one, known);
  };
  const refused = await listOf(original);
  return (await listOf(draft)).some((one) => isDenialInList(one, refused));
}
