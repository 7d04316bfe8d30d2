import { ignoreReasons } from '../api/api-error.ts';
import type { Operation } from '../api/generated/operation.ts';
import { images, operations, profiles, snapshots, storageVolumes } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { isRenameOrMove } from '../api/operation.ts';
import type { Resource } from '../api/resource.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import { nameSnapshotFor } from './plan-snapshot.ts';
import type { OperationFacts, Target } from './step.ts';

/** Reads from the API, because a stale cached object would repeat a step. */
export async function readFacts(
  api: ClusterReader,
  operation: Operation,
  nowMs: number,
  signal: AbortSignal,
): Promise<OperationFacts<Target | undefined>> {
  const {
    metadata,
    spec: { action, of, to },
    status,
  } = operation;
  const get = async <T extends KubernetesObject>(
    resource: Resource<T>,
    name: string | undefined,
  ): Promise<T | undefined> =>
    name === undefined ? undefined : api.get(resource, { ...metadata, name }, signal);
  const [found, snapshot, result] = await Promise.all([
    get<Target>(snapshotSources[of.kind], of.name),
    get(snapshots, isRenameOrMove(operation.spec) ? undefined : nameSnapshotFor(operation)),
    get<NonNullable<OperationFacts['result']>>(
      action === 'Publish' ? images : snapshotSources[of.kind],
      to?.name,
    ),
  ]);
  const same = found?.metadata.uid === status?.targetUID ? found : undefined;
  const isDeleting = same?.metadata.deletionTimestamp !== undefined;
  const request = found?.status?.operation;
  // The CLI runs an operation itself if it may not read Operations. Such an operation has no resourceVersion.
  const isOther =
    request !== undefined && request.uid !== metadata.uid && metadata.resourceVersion !== undefined;
  const isOrphaned = isOther && (await get(operations, request.name))?.metadata.uid !== request.uid;
  const scope = { namespace: metadata.namespace ?? '' };
  const beside = operation.spec.withVolumes === true && {
    volumes: (await api.list(storageVolumes, scope, signal)).items,
    profiles: (await api.list(profiles, scope, signal)).items,
  };
  // A client that runs the operation itself may not be allowed to list profiles.
  const forMove = action === 'Move' && {
    profiles: (await api.list(profiles, scope, signal).catch(ignoreReasons('Forbidden')))?.items ?? [],
  };
  const targets = isDeleting ? { target: undefined, deletedTarget: same } : { target: same };
  return { operation, ...targets, snapshot, result, isOrphaned, nowMs, ...beside, ...forMove };
}
