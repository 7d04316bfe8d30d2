import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { evaluateChange } from '../../../api/instance/instance-progress.ts';
import { watchUntil } from '../../../runtime/watch-until.ts';

/** The wait is short, because the change is stored either way: the user need not wait for a slow or offline member. */
const patienceMs = 3_000;

/** Returns what keeps a stored change from taking effect, as far as is known within `waitMs`, or undefined if nothing does. */
export async function findHindrance(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  { metadata }: Instance,
  waitMs = patienceMs,
): Promise<string | undefined> {
  const endMs = performance.now() + waitMs;
  const { hindrance } = await watchUntil(connection, instances, metadata, (instance) => {
    if (instance === undefined) return { hindrance: undefined };
    const progress = evaluateChange(instance);
    if (progress.kind === 'done') return { hindrance: progress.lacks };
    return performance.now() > endMs ? { hindrance: progress.message } : undefined;
  });
  return hindrance;
}

/** For commands that change an instance without waiting for the result. */
export async function reportHindrance(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  changed: Instance,
): Promise<void> {
  const hindrance = await findHindrance(connection, changed);
  if (hindrance !== undefined) console.error(`${changed.metadata.name} was updated, but: ${hindrance}`);
}
