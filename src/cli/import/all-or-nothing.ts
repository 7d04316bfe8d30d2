import { setTimeout as sleep } from 'node:timers/promises';
import { instances } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { ClusterConnection } from '../cluster-connection.ts';

type Made = readonly [Resource<KubernetesObject>, KubernetesObject];

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const undoMs = 60_000;
const lookEveryMs = 300;

/** Deletes all that `work` has made through its connection, if it fails or is interrupted. A second Ctrl-C ends the program. */
export async function allOrNothing(
  connection: ClusterConnection,
  work: (connection: ClusterConnection) => Promise<void>,
): Promise<void> {
  const { clusterApi } = connection;
  const made: Made[] = [];
  const stop = new AbortController();
  const interrupt = (): void => stop.abort(new Error('it was interrupted'));
  const create: ClusterApi['create'] = async (resource, object, signal) => {
    signal.throwIfAborted();
    // Not to be interrupted: only the answer says whether it was made.
    const created = await clusterApi.create(resource, object, connection.signal);
    made.push([resource, created]);
    return created;
  };
  for (const name of signals) process.once(name, interrupt);
  try {
    const signal = AbortSignal.any([connection.signal, stop.signal]);
    await work({ ...connection, clusterApi: { ...clusterApi, create }, signal });
  } catch (error) {
    const cause: unknown = stop.signal.aborted ? stop.signal.reason : error;
    if (made.length === 0) throw cause;
    const stay = await undo(clusterApi, made);
    // What waits for an object says how it would go on, which it no longer does.
    const why = describeError(cause).replace(/; it (continues|will be retried)\b.*$/s, '');
    throw new Error(
      `${why}; ${stay.length === 0 ? 'everything that was created has been removed' : `not yet deleted: ${stay.join(', ')}`}`,
    );
  } finally {
    for (const name of signals) process.off(name, interrupt);
  }
}

/** Answers what is still there. Snapshots go with what they are of, and images when nothing needs them. */
async function undo(clusterApi: ClusterApi, made: readonly Made[]): Promise<readonly string[]> {
  const signal = AbortSignal.timeout(undoMs);
  const stay = new Set(made);
  const remove = async (one: Made): Promise<void> => {
    const [resource, { metadata }] = one;
    const { uid = '' } = metadata;
    const found = await clusterApi.get(resource, metadata, signal);
    if (found?.metadata.uid !== uid) return void stay.delete(one);
    if (found.metadata.deletionTimestamp !== undefined) return;
    if (resource.kind === instances.kind) {
      const unprotected = { metadata: { uid }, spec: { security: { protectedFromDeletion: false } } };
      // Where this is refused, it may well not be protected.
      await clusterApi.mergePatch(resource, metadata, unprotected, {}, signal).catch(() => undefined);
    }
    await clusterApi.delete(resource, metadata, { uid }, signal);
  };
  while (stay.size > 0 && !signal.aborted) {
    // What fails is tried again, and named in the end.
    for (const one of [...stay].toReversed()) await remove(one).catch(() => undefined);
    await sleep(lookEveryMs);
  }
  return [...stay].map(([{ kind }, { metadata }]) => `${kind} ${metadata.name}`);
}
