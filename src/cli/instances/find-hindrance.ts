import { setTimeout as sleep } from 'node:timers/promises';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { evaluateChange } from '../../api/instance/instance-progress.ts';

const lookEveryMs = 150;
/** A change is stored whatever comes of it: nobody has to wait for a member that is slow, or off. */
const patienceMs = 3_000;

/** What keeps a change that is stored from taking effect, as far as that is known soon; undefined when nothing does. */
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

/** For commands that change an instance and are done with that. */
export async function reportHindrance(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  changed: Instance,
): Promise<void> {
  const hindrance = await findHindrance(connection, changed);
  if (hindrance !== undefined) console.error(`${changed.metadata.name} was updated, but: ${hindrance}`);
}
