import { apiError } from '../api/api-error.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import { readyCondition } from '../api/report-condition.ts';
import type { Resource } from '../api/resource.ts';
import { longestDiskWorkMs } from '../api/storage/disk-work.ts';
import { systemClock, type Clock } from '../base/clock.ts';
import type { ApiEndpoint } from '../runtime/api-connection.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import { pollUntil } from '../runtime/watch-until.ts';
import { waitUntil } from '../runtime/wait-for.ts';

/** An API client for one user, on a member or in the CLI. Every step of a restore is an ordinary request of that user. */
export interface Client {
  readonly clusterApi: ClusterApi;
  readonly endpoint: ApiEndpoint;
  readonly namespace: string;
  /** The clock from which temporary objects expire. The default is the host's. */
  readonly clock?: Clock;
  /** Aborts when the user gives up. */
  readonly signal: AbortSignal;
  /** A signal for the work that continues after the user has given up: cleaning up, and finishing an accepted import. */
  readonly lasting: AbortSignal;
  /** How long an object may keep failing. A new network or Image, or an election, causes a short failure. */
  readonly troubleMs?: number;
  /** The user to whom the audit log attributes this client's deletions. */
  readonly requestedBy?: string | undefined;
  /** The disks that this client deletes skip the trash. */
  readonly purges?: true;
}

/** Temporary Snapshots and Images expire after this time, in case the process that created them dies. */
export const temporaryObjectTtlMs = longestDiskWorkMs + 24 * 3_600_000;
const troubleReasons = ['Failed', 'MemberOffline', 'NoSuitableMember', 'NotAllowed'];
const pollMs = 300;

export function read<T extends KubernetesObject>(
  { clusterApi, namespace, signal }: Client,
  resource: Resource<T>,
  name: string,
): Promise<T | undefined> {
  return retryDuringElection(() => clusterApi.get(resource, { namespace, name }, signal));
}

/** Polls a condition that spans several objects. Returns false if `isDone` has not returned true within the time. */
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

/** Waits until `isDone`, which may throw to give up, whatever the object reports meanwhile. */
export function waitThroughFailures<T extends Awaited>(
  client: Client,
  resource: Resource<T>,
  object: T,
  isDone: (seen: T) => Promise<boolean> | boolean,
  totalMs = longestDiskWorkMs,
): Promise<T> {
  const explainDeletion = (subject: string): Error =>
    apiError('Conflict', `${subject} was deleted meanwhile`);
  const check = async (seen: T): Promise<string | true> => {
    if (seen.metadata.deletionTimestamp !== undefined)
      throw explainDeletion(`${resource.kind} ${seen.metadata.name}`);
    return (await isDone(seen)) || describeState(seen);
  };
  const named = { ...object, metadata: { ...object.metadata, namespace: client.namespace } };
  return waitUntil(client, resource, named, check, {
    rereads: true,
    stallMs: Infinity,
    totalMs,
    explainDeletion,
    explainTimeout: (state) => apiError('Timeout', `${state}; gave up after ${totalMs / 60_000} minutes`),
  });
}

/** Like `waitThroughFailures`, but throws the object's own error message if the object keeps failing. */
export function waitUnlessFailing<T extends Awaited>(
  ...[client, resource, object, isDone, limitMs]: Parameters<typeof waitThroughFailures<T>>
): Promise<T> {
  let lastMs = systemClock.monotonicMs();
  let leftMs = client.troubleMs ?? 20_000;
  const check = async (seen: T): Promise<boolean> => {
    if (await isDone(seen)) return true;
    const { reason = '' } = findCondition(seen.status, readyCondition) ?? {};
    const nowMs = systemClock.monotonicMs();
    // The time in failure is summed, because a member that retries reports its failure only between the attempts.
    if (troubleReasons.includes(reason) || isTrue(seen.status, 'Stalled')) leftMs -= nowMs - lastMs;
    lastMs = nowMs;
    if (leftMs < 0) throw apiError('InternalError', describeState(seen));
    return false;
  };
  return waitThroughFailures(client, resource, object, check, limitMs);
}

export function isReady({ status }: Awaited): boolean {
  return isTrue(status, readyCondition);
}

export function describeState({ metadata: { name }, status }: Awaited): string {
  return `${name}: ${findCondition(status, readyCondition)?.message || 'waiting for its member'}`;
}

/** A dry run, in which the API checks permissions, quotas and restrictions. */
export function dryRunCreate<T extends KubernetesObject>(
  { clusterApi, signal }: Client,
  resource: Resource<T>,
  object: T,
): Promise<T> {
  return retryDuringElection(() => clusterApi.create(resource, object, signal, { isDryRun: true }));
}

export async function listAll<T extends KubernetesObject>(
  { clusterApi, signal }: Pick<Client, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  scope: { readonly namespace?: string } = {},
): Promise<readonly T[]> {
  const { apiVersion, kind } = resource;
  const { items } = await retryDuringElection(() => clusterApi.list(resource, scope, signal));
  return items.map((one) => ({ ...one, apiVersion, kind }));
}
