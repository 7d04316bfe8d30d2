import { isApiError } from '../api/api-error.ts';
import type { NetworkForward } from '../api/generated/network-forward.ts';
import { networkForwards } from '../api/generated/resources.ts';
import { defaultNamespace } from '../api/names.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';

/**
 * Reports that the members have applied this revision of the forward. The patch has no resourceVersion, so that members do
 * not conflict with each other. The uid keeps it from applying to a later forward of the same name.
 */
export async function acknowledgeForward(
  clusterApi: Pick<ClusterWriter, 'mergePatch'>,
  { metadata: { name, namespace = defaultNamespace, uid }, status }: NetworkForward,
  members: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (members.length === 0) return;
  const acknowledged = Object.fromEntries(members.map((member) => [member, status?.revision]));
  const patch = { metadata: { uid }, status: { acknowledged } };
  try {
    await clusterApi.mergePatch(
      networkForwards,
      { name, namespace },
      patch,
      { subresource: 'status' },
      signal,
    );
  } catch (error) {
    if (!isApiError(error, 'NotFound')) throw error;
  }
}
