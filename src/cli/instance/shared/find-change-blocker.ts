import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { evaluateChangeProgress } from '../../../api/instance/instance-progress.ts';
import { watchUntil } from '../../../runtime/watch-until.ts';

/** The wait is short, because the change is stored either way: the user need not wait for a slow or offline member. */
const timeoutMs = 3_000;

/** Returns what keeps a stored change from taking effect, as far as is known within `waitMs`, or undefined if nothing does. */
export async function findChangeBlocker(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  { metadata }: Instance,
  waitMs = timeoutMs,
): Promise<string | undefined> {
  const endMs = performance.now() + waitMs;
  const { blocker } = await watchUntil(connection, instances, metadata, (instance) => {
    if (instance === undefined) return { blocker: undefined };
    const progress = evaluateChangeProgress(instance);
    if (progress.kind === 'done') return { blocker: progress.lacks };
    return performance.now() > endMs ? { blocker: progress.message } : undefined;
  });
  return blocker;
}

/** For commands that change an instance without waiting for the result. */
export async function reportChangeBlocker(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  changed: Instance,
): Promise<void> {
  const blocker = await findChangeBlocker(connection, changed);
  if (blocker !== undefined) console.error(`${changed.metadata.name} was updated, but: ${blocker}`);
}
