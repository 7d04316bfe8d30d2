import { isApiError } from '../../api/api-error.ts';
import { resourceQuotas } from '../../api/builtin.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { Image } from '../../api/generated/image.ts';
import { defaultNamespace, imageBytesResource } from '../../api/names.ts';
import { parseQuantity, nanosPerUnit } from '../../api/formats/parse-quantity.ts';
import { valueAt } from '../../base/json-object.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { HostError } from '../exec/host-error.ts';

/** Throws when the image may not have that many bytes. */
export type ImageSizeCheck = (sizeBytes: number) => void;

/**
 * Returns a check that ends a download as soon as it exceeds the namespace's quota. The API server checks the
 * reported size again, which covers concurrent imports.
 */
export async function readImageQuota(
  clusterApi: Pick<ClusterApi, 'list'>,
  { metadata: { namespace = defaultNamespace }, status }: Image,
  signal: AbortSignal,
): Promise<ImageSizeCheck> {
  const { items } = await clusterApi.list(resourceQuotas, { namespace }, signal).catch((error: unknown) => {
    // During an upgrade, the host agents' RBAC role may not allow listing quotas yet. Apply no limit then.
    if (isApiError(error, 'Forbidden')) return { items: [] };
    throw error;
  });
  const remaining = items.flatMap((quota) => {
    const [hard, used] = ['hard', 'used'].map((part) =>
      valueAt({ ...quota }, ['status', part, imageBytesResource]),
    );
    if (typeof hard !== 'string' || typeof used !== 'string') return [];
    // A new version replaces the one that is counted now.
    const left = toBytes(hard) - toBytes(used) + (status?.sizeBytes ?? 0);
    return [{ name: quota.metadata.name, hard, left: Math.max(left, status?.sizeBytes ?? 0) }];
  });
  return (sizeBytes) => {
    const full = remaining.find(({ left }) => sizeBytes > left);
    if (full === undefined) return;
    throw new HostError(
      'NoSpace',
      `storing an image: exceeded quota: ${full.name}: ${humanizeBytes(full.left)} of ${imageBytesResource}=${full.hard} are left; delete images, or ask for a larger quota`,
    );
  };
}

function toBytes(quantity: string): number {
  return Number((parseQuantity(quantity) ?? 0n) / nanosPerUnit);
}
