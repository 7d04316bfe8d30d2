import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { systemClock } from '../../base/clock.ts';
import { succeedsWithin } from '../../base/deadline.ts';
import { waitFor } from '../../runtime/wait-for.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { openProgressLine } from './progress-line.ts';

const deletionMs = 20_000;

/**
 * Most delete commands return before the finalizers have run, so a command that reuses the name waits here.
 * Returns false if the object is not being deleted, or still exists after the timeout.
 */
export async function waitForDeletion<T extends KubernetesObject>(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  previous: T,
): Promise<boolean> {
  if (previous.metadata.deletionTimestamp === undefined) return false;
  const message = `Waiting until the previous ${resource.kind} ${previous.metadata.name} is deleted`;
  using line = openProgressLine();
  line.show(message);
  const wait = async (until: AbortSignal): Promise<void> => {
    await waitFor({ clusterApi, signal: until }, resource, previous, () => message);
  };
  return await succeedsWithin(systemClock, deletionMs, wait, signal);
}
