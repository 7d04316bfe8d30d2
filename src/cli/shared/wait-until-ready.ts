import { findCondition, isTrue, type ObjectWithConditions } from '../../api/conditions.ts';
import type { Resource } from '../../api/resource.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { isWorthShowing, openProgressLine } from './progress-line.ts';
import { findByteProgress } from '../../api/byte-progress.ts';
import { waitUntil } from '../../runtime/wait-for.ts';

/**
 * Progress is printed only after this delay. Most objects are ready by then, and their intermediate states are not
 * worth printing.
 */
const quietMs = 300;

/** Waits until the object is ready and `isDone`. Throws the cause if it stalls and needs user action. */
export function waitUntilReady<T extends ObjectWithConditions>(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  object: T,
  isDone: (seen: T) => boolean = () => true,
): Promise<T> {
  return waitWithProgress(
    connection,
    resource,
    object,
    (seen) => isTrue(seen.status, 'Ready') && isDone(seen),
  );
}

/** Like `waitUntilReady`, for a new object, which is kept on failure. `wayOut` is the command that deletes it. */
export async function waitUntilCreated<T extends ObjectWithConditions>(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  created: T,
  wayOut: string,
): Promise<T> {
  const seen = await waitWithProgress(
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

/** Waits until `isDone`, whether or not the object is ready. */
export async function waitWithProgress<T extends ObjectWithConditions>(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  object: T,
  isDone: (seen: T) => boolean,
  isHopeless: (seen: T) => boolean = isStalled,
): Promise<T> {
  const what = `${resource.kind} ${object.metadata.name}`;
  using line = openProgressLine();
  const startMs = performance.now();
  const check = (seen: T): string | true => {
    if (isDone(seen)) return true;
    if (isHopeless(seen)) throw new Error(`${what}: ${explainUnready(seen)}`);
    const { status, message = '' } = findCondition(seen.status, 'Ready') ?? {};
    return status === 'False' ? message : '';
  };
  return await waitUntil(connection, resource, object, check, {
    rereads: true,
    stallMs: Infinity,
    explainDeletion: () => new Error(`${what} was deleted while this command waited for it`),
    onWaiting(message, _stoodMs, seen) {
      // Delay a message that the object already had before the request, because users would mistake it for the result.
      const isNews = message !== findCondition(object.status, 'Ready')?.message;
      const waitedMs = performance.now() - startMs;
      if (message !== '' && ((isNews && waitedMs >= quietMs) || isWorthShowing(waitedMs)))
        line.show(`${what}: ${message}`, findByteProgress(seen));
    },
  });
}

/** Ignores a condition from an earlier generation, because the change may be what fixes it. */
function isStalled({ metadata: { generation }, status }: ObjectWithConditions): boolean {
  const said = findCondition(status, 'Stalled');
  return said?.status === 'True' && (said.observedGeneration ?? generation) === generation;
}

function explainUnready({ status }: ObjectWithConditions): string {
  return findCondition(status, 'Ready')?.message ?? 'its member has not processed it yet';
}
