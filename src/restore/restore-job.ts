import { randomUUID } from 'node:crypto';
import { ignoreReasons, isApiError } from '../api/api-error.ts';
import { restoredByAnnotation } from '../api/cluster/backup.ts';
import type { BackupRestore, BackupRestoreStatus } from '../api/generated/backup-restore.ts';
import { backupRestores } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import type { ReleaseWorkerWhile } from '../base/fair-queue.ts';
import { electionReasons, retryDuringElection } from '../runtime/retry-during-election.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import { listAll, read, type Client } from './client.ts';
import { findResource, selectKind } from './kinds.ts';

/** One attempt at a restore. Both clients are in the target namespace. */
export interface RestoreJob {
  readonly restore: BackupRestore;
  /** The requester, who creates and changes the objects. */
  readonly user: Client;
  /** The controller, which reads the cluster, writes statuses and undoes a failure. */
  readonly own: Client;
  /** Stores fields of the status, and the message of `Ready`. */
  readonly report: (message: string, status?: BackupRestoreStatus, signal?: AbortSignal) => Promise<void>;
  /**
   * The objects that a job of `startJob` has tried to create. They are remembered because the job's user may not be
   * allowed to list objects.
   */
  readonly created?: KubernetesObject[];
  readonly whileIdle: ReleaseWorkerWhile;
}

/**
 * Starts a job that lasts for one request, with only the permissions of its user. It has no stored BackupRestore, so no
 * other member takes it over.
 */
export function startJob(client: Client, name: string): RestoreJob {
  const { apiVersion, kind } = backupRestores;
  const restore = { apiVersion, kind, metadata: { name, uid: randomUUID() }, spec: { backup: name } };
  const user = { ...client, troubleMs: 5_000 };
  const report = (): Promise<void> => Promise.resolve();
  return { restore, user, own: user, created: [], report, whileIdle: (wait) => wait() };
}

/** Returns the same job without its cancellation signal, for work that must finish. */
export function ignoreCancellation(job: RestoreJob): RestoreJob {
  const { lasting: signal } = job.own;
  return { ...job, user: { ...job.user, signal }, own: { ...job.own, signal } };
}

export function isCreatedBy(
  { restore }: Pick<RestoreJob, 'restore'>,
  { metadata }: KubernetesObject,
): boolean {
  return metadata.annotations?.[restoredByAnnotation] === restore.metadata.uid;
}

export function withRestoreMarker<T extends KubernetesObject>({ restore }: RestoreJob, object: T): T {
  const annotations = { ...object.metadata.annotations, [restoredByAnnotation]: restore.metadata.uid ?? '' };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** Creates the object exactly once, with the mark by which a failed restore finds it. */
export async function createWithRestoreMarker<T extends KubernetesObject>(
  job: RestoreJob,
  resource: Resource<T>,
  object: T,
  { clusterApi, lasting }: Client = job.user,
): Promise<T> {
  job.user.signal.throwIfAborted();
  const marked = withRestoreMarker(job, object);
  job.created?.push(marked);
  try {
    // Not cancellable: an interrupted request could take effect after the cleanup.
    return await retryDuringElection(() => clusterApi.create(resource, marked, lasting));
  } catch (error) {
    // If the first request was stored although its response was lost, the retry is rejected.
    const found = await retryDuringElection(() =>
      job.own.clusterApi.get(resource, object.metadata, lasting),
    ).catch(ignoreReasons('Forbidden'));
    if (found !== undefined && isCreatedBy(job, found)) return found;
    if (!isApiError(error, ...electionReasons)) job.created?.pop();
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
  return retryDuringElection(() => clusterApi.mergePatch(resource, metadata, conditional, options, lasting));
}

/** Fails with a conflict if the object has changed since it was read. */
export function patchIfUnchanged<T extends KubernetesObject>(
  ...[client, resource, object, change]: Parameters<typeof patch<T>>
): Promise<T> {
  return patch(client, resource, object, {
    ...change,
    metadata: { resourceVersion: object.metadata.resourceVersion },
  });
}

/** Reads the object and patches it, unless `change` returns undefined. Retries on a conflict. */
export function update<T extends KubernetesObject>(
  client: Client,
  object: T,
  change: (seen: T) => object | undefined,
): Promise<T> {
  return retryOnConflict(async () => {
    const seen = await reread(client, findResource(object), object);
    const fields = change(seen);
    return fields ? patchIfUnchanged(client, findResource(object), seen, fields) : seen;
  });
}

export async function remove<T extends KubernetesObject>(
  { clusterApi, lasting, requestedBy, purges }: Client,
  resource: Resource<T>,
  { metadata }: T,
): Promise<void> {
  const purge = purges && resource.kind in snapshotSources;
  await retryDuringElection(() =>
    clusterApi.delete(resource, metadata, { uid: metadata.uid ?? '', requestedBy, purge }, lasting),
  ).catch((error: unknown) => {
    // The name now belongs to another object.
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

export function listExistingObjects<T extends KubernetesObject>(
  { own }: RestoreJob,
  resource: Resource<T>,
): Promise<readonly T[]> {
  return listAll(own, resource, resource.namespaced ? { namespace: own.namespace } : {});
}

/** Lists at least the objects that the job has created or claimed. */
export async function listCreatedOrClaimedObjects<T extends KubernetesObject>(
  job: RestoreJob,
  resource: Resource<T>,
): Promise<readonly T[]> {
  if (job.created === undefined) return listExistingObjects(job, resource);
  const reads = selectKind(job.created, resource).map(({ metadata }) =>
    read(job.own, resource, metadata.name),
  );
  return (await Promise.all(reads)).filter((one) => one !== undefined);
}
