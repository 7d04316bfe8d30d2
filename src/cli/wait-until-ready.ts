import { setTimeout as sleep } from 'node:timers/promises';
import { findCondition, isTrue, type Conditioned } from '../api/conditions.ts';
import type { Resource } from '../api/resource.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { isWorthShowing, openProgressLine } from './progress-line.ts';

const lookEveryMs = 300;

/** Looks until the object is ready and `isDone`; throws why not, where nothing but a person can help. */
export function waitUntilReady<T extends Conditioned>(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  object: T,
  isDone: (seen: T) => boolean = () => true,
): Promise<T> {
  return waitUntil(connection, resource, object, (seen) => isTrue(seen.status, 'Ready') && isDone(seen));
}

/** The same for what was just created, and stays also where it fails. `wayOut` is the command that deletes it. */
export async function waitUntilMade<T extends Conditioned>(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  created: T,
  wayOut: string,
): Promise<T> {
  const seen = await waitUntil(
    connection,
    resource,
    created,
    (one) => isTrue(one.status, 'Ready') || isStalled(one),
  );
  if (isTrue(seen.status, 'Ready')) return seen;
  throw new Error(
    `${resource.kind} ${seen.metadata.name}: ${explainUnready(seen)}; it continues once that is fixed, or cancel with "${wayOut}"`,
  );
}

/** The same for what need not be ready. */
export async function waitUntil<T extends Conditioned>(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  { metadata: { name, namespace, uid }, status: before }: T,
  isDone: (seen: T) => boolean,
  isHopeless: (seen: T) => boolean = isStalled,
): Promise<T> {
  const what = `${resource.kind} ${name}`;
  using line = openProgressLine();
  const startMs = performance.now();
  for (;;) {
    const named = { name, ...(namespace === undefined ? {} : { namespace }) };
    const seen = await clusterApi.get(resource, named, signal);
    if (seen === undefined || seen.metadata.uid !== uid)
      throw new Error(`${what} was deleted while this command waited for it`);
    if (isDone(seen)) return seen;
    if (isHopeless(seen)) throw new Error(`${what}: ${explainUnready(seen)}`);
    const { status, message = '' } = findCondition(seen.status, 'Ready') ?? {};
    // What was said before the request would be taken for its answer.
    const isNews = message !== findCondition(before, 'Ready')?.message;
    if (status === 'False' && message !== '' && (isNews || isWorthShowing(performance.now() - startMs)))
      line.show(`${what}: ${message}`);
    await sleep(lookEveryMs, undefined, { signal });
  }
}

/** What is said of an earlier spec does not count: the change may be what fixes it. */
function isStalled({ metadata: { generation }, status }: Conditioned): boolean {
  const said = findCondition(status, 'Stalled');
  return said?.status === 'True' && (said.observedGeneration ?? generation) === generation;
}

function explainUnready({ status }: Conditioned): string {
  return findCondition(status, 'Ready')?.message ?? 'its member has not processed it yet';
}
