import { isApiError } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { restoredByAnnotation } from '../../api/cluster/backup.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { BackupRestore, BackupRestoreStatus } from '../../api/generated/backup-restore.ts';
import { networks } from '../../api/generated/resources.ts';
import type { Condition, KubernetesObject } from '../../api/meta.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Resource } from '../../api/resource.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { systemClock } from '../../base/clock.ts';
import type { WhileIdle } from '../../base/fair-queue.ts';
import { read, waitFor, type Client } from '../../export/client.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';

interface OwnClient extends Client {
  /** The user under whom the audit log has this client's deletions. */
  readonly requestedBy?: string | undefined;
}

/** One attempt at a restore. Both clients are in the target namespace. */
export interface Job {
  readonly restore: BackupRestore;
  /** The requester, who creates and changes the objects. */
  readonly user: Client;
  /** The controller, which reads the cluster, writes statuses and undoes a failure. */
  readonly own: OwnClient;
  /** Stores fields of the status, and the message of `Ready`. */
  readonly report: (message: string, status?: BackupRestoreStatus) => Promise<void>;
  readonly whileIdle: WhileIdle;
}

interface Reported extends KubernetesObject {
  readonly status?: { readonly conditions?: Condition[] | undefined } | undefined;
}

/** How long a failure is tolerated. A newly created network or Image, or an election, causes a shorter one. */
const troubleMs = 20_000;
const troubleReasons = ['Failed', 'MemberOffline', 'NoSuitableMember'];

export function isCreatedBy({ restore }: Pick<Job, 'restore'>, { metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[restoredByAnnotation] === restore.metadata.uid;
}

/** Creates the object exactly once, with the mark by which a failed restore finds it. */
export async function createMarked<T extends KubernetesObject>(
  job: Job,
  resource: Resource<T>,
  object: T,
  { clusterApi, lasting }: Client = job.user,
): Promise<T> {
  job.user.signal.throwIfAborted();
  const annotations = {
    ...object.metadata.annotations,
    [restoredByAnnotation]: job.restore.metadata.uid ?? '',
  };
  const marked = { ...object, metadata: { ...object.metadata, annotations } };
  try {
    // Not cancellable: an interrupted request could take effect after the cleanup.
    return await outlastElection(() => clusterApi.create(resource, marked, lasting));
  } catch (error) {
    // A repeated request is refused if the first one was stored.
    const found = await outlastElection(() => job.own.clusterApi.get(resource, object.metadata, lasting));
    if (found !== undefined && isCreatedBy(job, found)) return found;
    throw error;
  }
}

export function patch<T extends KubernetesObject>(
  { clusterApi, lasting }: Client,
  resource: Resource<T>,
  { metadata }: T,
  change: { readonly metadata?: object; readonly spec?: unknown; readonly status?: object },
  isDryRun = false,
): Promise<T> {
  const options = { isDryRun, ...(change.status && ({ subresource: 'status' } as const)) };
  const conditional = { ...change, metadata: { ...change.metadata, uid: metadata.uid } };
  return outlastElection(() => clusterApi.mergePatch(resource, metadata, conditional, options, lasting));
}

export async function remove<T extends KubernetesObject>(
  { clusterApi, lasting, requestedBy }: OwnClient,
  resource: Resource<T>,
  { metadata }: T,
): Promise<void> {
  // A disk that the restore has created is a copy, and is not worth keeping.
  const purge = resource.kind in snapshotSources;
  await outlastElection(() =>
    clusterApi.delete(resource, metadata, { uid: metadata.uid ?? '', requestedBy, purge }, lasting),
  ).catch((error: unknown) => {
    // Another object has the name by now.
    if (!isApiError(error, 'Conflict')) throw error;
  });
}

export async function reread<T extends KubernetesObject>(
  client: Client,
  resource: Resource<T>,
  { kind, metadata }: T,
): Promise<T> {
  const seen = await read(client, resource, metadata.name);
  if (seen === undefined || seen.metadata.uid !== metadata.uid)
    throw new Error(`${kind} ${metadata.name} was deleted meanwhile`);
  return seen;
}

/** Waits until `isDone`. Gives up with the object's own message if it keeps failing, or after `limitMs`. */
export function waitUntil<T extends Reported>(
  client: Client,
  resource: Resource<T>,
  object: T,
  isDone: (seen: T) => boolean,
  limitMs = Infinity,
): Promise<T> {
  const startMs = systemClock.monotonicMs();
  let [lastMs, troubledMs] = [startMs, 0];
  return waitFor(client, resource, object, (seen) => {
    if (isDone(seen)) return true;
    const { reason = '', message = '' } = findCondition(seen.status, readyCondition) ?? {};
    const nowMs = systemClock.monotonicMs();
    // The time spent failing is accumulated, because a member that retries reports its failure only between the attempts.
    if (troubleReasons.includes(reason) || isTrue(seen.status, 'Stalled')) troubledMs += nowMs - lastMs;
    lastMs = nowMs;
    if (troubledMs < troubleMs && nowMs - startMs < limitMs) return false;
    throw new Error(
      `${resource.kind} ${object.metadata.name}: ${message || 'its member has reported nothing'}`,
    );
  });
}

export async function listPresent<T extends KubernetesObject>(
  { own }: Job,
  resource: Resource<T>,
): Promise<readonly T[]> {
  const { clusterApi, namespace, signal } = own;
  const isClusterScoped = [namespaces.kind, networks.kind].includes(resource.kind);
  const { items } = await outlastElection(() =>
    clusterApi.list(resource, isClusterScoped ? {} : { namespace }, signal),
  );
  const { apiVersion, kind } = resource;
  return items.map((one) => ({ ...one, apiVersion, kind }));
}
