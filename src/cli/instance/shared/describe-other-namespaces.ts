import { instances } from '../../../api/generated/resources.ts';
import { systemClock, type Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import type { ClusterApi } from '../../../runtime/cluster-api.ts';

interface Listing {
  readonly clusterApi: Pick<ClusterApi, 'list'>;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

const timeoutMs = 2_000;

/** Returns a note if other namespaces have instances. Never fails: most tenants may not list them. */
export async function describeOtherNamespaces(
  { clusterApi, namespace, signal }: Listing,
  clock: Clock = systemClock,
): Promise<string | undefined> {
  using deadline = createDeadline(clock, timeoutMs, 'listing other namespaces', signal);
  const others = { fieldSelector: `metadata.namespace!=${namespace}`, resourceVersion: '0' };
  const list = await clusterApi.list(instances, others, deadline.signal).catch(() => undefined);
  const count = list?.items.length ?? 0;
  if (count === 0) return undefined;
  return `Other namespaces have ${count} ${count === 1 ? 'instance' : 'instances'}; "muster list -A" lists all namespaces.`;
}
