import { setTimeout as sleep } from 'node:timers/promises';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { evaluateChange } from '../../api/instance/instance-progress.ts';

const lookEveryMs = 150;
/** Short, because the change is stored either way: the user need not wait for a slow or offline member. */
const patienceMs = 3_000;

/** Returns what keeps a stored change from taking effect, as far as is known within `waitMs`, or undefined if nothing does. */
export async function findHindrance(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  { metadata: { name, namespace = '' } }: Instance,
  waitMs = patienceMs,
): Promise<string | undefined> {
  const endMs = performance.now() + waitMs;
  for (;;) {
    const instance = await clusterApi.get(instances, { namespace, name }, signal);
    if (instance === undefined) return undefined;
    const progress = evaluateChange(instance);
    if (progress.kind === 'done') return progress.lacks;
    if (performance.now() > endMs) return progress.message;
    await sleep(lookEveryMs, undefined, { signal });
  }
}

/** For commands that change an instance without waiting for the result. */
export async function reportHindrance(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  changed: Instance,
): Promise<void> {
  const hindrance = await findHindrance(connection, changed);
  if (hindrance !== undefined) console.error(`${changed.metadata.name} was updated, but: ${hindrance}`);
}
