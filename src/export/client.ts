import { apiError } from '../api/api-error.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import { readyCondition } from '../api/report-condition.ts';
import type { Resource } from '../api/resource.ts';
import { systemClock } from '../base/clock.ts';
import type { ApiEndpoint } from '../runtime/api-connection.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { outlastElection } from '../runtime/outlast-election.ts';
import { pollUntil, watchUntil } from '../runtime/watch-until.ts';

/** The API as the user who exports or imports, on a member or in the CLI. Every step is an ordinary request of that user. */
export interface Client {
  readonly clusterApi: ClusterApi;
  readonly endpoint: ApiEndpoint;
  readonly namespace: string;
  /** Aborts when the user gives up. */
  readonly signal: AbortSignal;
  /** A signal for the work that continues after the user has given up: cleaning up, and finishing an accepted import. */
  readonly lasting: AbortSignal;
}

/** Temporary Snapshots and Images expire after this time, in case the process that created them dies. */
export const temporaryMs = 24 * 3_600_000;
/** A member reports no progress while it copies a disk. */
const copyLimitMinutes = 180;

/** How long a failure is tolerated. Shorter ones are normal while objects are new, or after an election. */
const troubleMs = 5_000;
const pollMs = 300;

export function read<T extends KubernetesObject>(
  { clusterApi, namespace, signal }: Client,
  resource: Resource<T>,
  name: string,
): Promise<T | undefined> {
  return outlastElection(() => clusterApi.get(resource, { namespace, name }, signal));
}

/** For a condition that spans several objects. Returns false if `isDone` has not returned true within the time. */
export function poll({ signal }: Client, limitMs: number, isDone: () => Promise<boolean>): Promise<boolean> {
  const endMs = systemClock.monotonicMs() + limitMs;
  return pollUntil({ signal }, pollMs, async () => {
    if (await isDone()) return true;
    return systemClock.monotonicMs() > endMs ? false : undefined;
  });
}

interface Awaited extends KubernetesObject {
  readonly status?: { readonly conditions?: Condition[] | undefined } | undefined;
}

/** Waits until `isDone`, which may throw to give up. */
export function waitFor<T extends Awaited>(
  client: Client,
  resource: Resource<T>,
  created: T,
  isDone: (seen: T) => boolean,
): Promise<T> {
  const { name, uid } = created.metadata;
  const endMs = systemClock.monotonicMs() + copyLimitMinutes * 60_000;
  return watchUntil(client, resource, { namespace: client.namespace, name }, (seen) => {
    if (seen === undefined || seen.metadata.uid !== uid || seen.metadata.deletionTimestamp !== undefined)
      throw apiError('Conflict', `${resource.kind} ${name} was deleted meanwhile`);
    if (isDone(seen)) return seen;
    if (systemClock.monotonicMs() <= endMs) return undefined;
    throw apiError('Timeout', `${describeState(seen)}; gave up after ${copyLimitMinutes} minutes`);
  });
}

/** Waits for `Ready`, and gives up with the reason if the object keeps failing. `show` gets each state, and may throw to give up. */
export function waitUntilReady<T extends Awaited>(
  client: Client,
  resource: Resource<T>,
  created: T,
  show: (state: string, reason?: string) => void,
): Promise<T> {
  let [lastMs, troubledMs] = [systemClock.monotonicMs(), 0];
  return waitFor(client, resource, created, (seen) => {
    const { status, reason } = findCondition(seen.status, readyCondition) ?? {};
    if (status === 'True') return true;
    const isUnplaced = findCondition(seen.status, 'Placed')?.reason === 'NoSuitableMember';
    const nowMs = systemClock.monotonicMs();
    // Added up, because a member that retries reports its failure only between the attempts.
    if (isUnplaced || reason === 'Failed' || isTrue(seen.status, 'Stalled')) troubledMs += nowMs - lastMs;
    lastMs = nowMs;
    if (troubledMs > troubleMs) throw apiError('InternalError', describeState(seen));
    show(describeState(seen), reason);
    return false;
  });
}

function describeState({ metadata: { name }, status }: Awaited): string {
  return `${name}: ${findCondition(status, readyCondition)?.message || 'waiting for its member'}`;
}
