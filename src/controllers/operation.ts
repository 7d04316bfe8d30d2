import { hasFeature } from '../api/cluster/features.ts';
import type { Operation, OperationStatusRequester } from '../api/generated/operation.ts';
import { operations as resource } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { clusterName, controllerComponent, operationFinalizer } from '../api/names.ts';
import { parseKey } from '../api/resource.ts';
import { nowLowerBound } from '../base/clock.ts';
import { advanceOperation, hasFinished } from '../operations/advance-operation.ts';
import { findExpiryMs } from '../api/find-expiry.ts';
import { nameSnapshotFor } from '../operations/plan-snapshot.ts';
import { isDeleting, removeFinalizer } from '../reconcilers/finalizers.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { commit } from '../runtime/commit.ts';
import type { ClusterApiConnection } from '../runtime/create-cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { listKeysWhere, mergeKeys, ownKeys, relatedKeys, type KeyStream } from '../runtime/key-stream.ts';
import type { WorkResult } from '../runtime/work-queue.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ControllerInformers } from './informers.ts';

export interface OperationTools extends ControllerTools {
  readonly clusterApi: ClusterApi;
  /** Returns a client with the permissions of this user. The caller closes it. */
  readonly connectAsRequester: (requester: OperationStatusRequester) => ClusterApiConnection;
}

/** Watches trigger a running operation. This recheck covers its timeout, and the objects that are not watched. */
const recheckMs = 2_000;
const longestTimerMs = 3_600_000;

/** Runs each Operation through the steps in `src/operations`, and deletes it when it expires. */
export function createOperationController(informers: ControllerInformers, tools: OperationTools): Controller {
  const { operations } = informers;
  const onChangeOf = <T extends KubernetesObject>(informer: Informer<T>): KeyStream =>
    relatedKeys(informer, ({ key }) => {
      const { namespace, name } = parseKey(key);
      const isConcerned = (one: Operation): boolean =>
        !hasFinished(one) &&
        one.metadata.namespace === namespace &&
        [one.spec.of.name, one.spec.to?.name, nameSnapshotFor(one)].includes(name);
      return listKeysWhere(operations, isConcerned);
    });
  const { images, instances, snapshots, storageVolumes } = informers;
  const keys = mergeKeys(
    ownKeys(operations),
    onChangeOf(instances),
    onChangeOf(storageVolumes),
    onChangeOf(snapshots),
    onChangeOf(images),
  );
  return createKeyedController(tools, {
    name: resource.plural,
    workers: 8,
    keys,
    handle: (key, signal) => reconcile(informers, tools, key, signal),
  });
}

async function reconcile(
  { clusters }: ControllerInformers,
  tools: OperationTools,
  key: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, clock, events } = tools;
  // Reads from the API, because a stale cache could repeat a step that has finished.
  const stored = await clusterApi.get(resource, parseKey(key), signal);
  if (stored === undefined) return undefined;
  // A change of the spec, such as a new TTL, has made `Ready` outdated, so the result is reported again.
  const isCurrent = stored.status?.observedGeneration === stored.metadata.generation;
  if (hasFinished(stored) && (isCurrent || isDeleting(stored.metadata))) return expire(tools, stored, signal);
  const requester = tools.connectAsRequester(
    stored.status?.requester ?? { name: 'system:anonymous', groups: [] },
  );
  const status = await advanceOperation({ own: clusterApi, requester }, stored, clock.now(), signal).finally(
    () => requester.close(),
  );
  if (!hasFeature(clusters.get(clusterName)?.status, 'byteProgress')) delete status.byteProgress;
  const written = await commit(
    clusterApi,
    { resource, stored, draft: { ...stored, status }, fieldManager: controllerComponent },
    signal,
  );
  if (status.phase === 'Failed') events.record(written, 'Warning', 'Failed', status.outcome?.message ?? '');
  return { recheckMs };
}

async function expire(
  { clusterApi, clock }: OperationTools,
  stored: Operation,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { metadata } = stored;
  if (isDeleting(metadata)) {
    const draft = structuredClone(stored);
    removeFinalizer(draft.metadata, operationFinalizer);
    await commit(clusterApi, { resource, stored, draft, fieldManager: controllerComponent }, signal);
    return undefined;
  }
  const leftMs = findExpiryMs(stored, stored.status?.finishedAt) - nowLowerBound(clock);
  if (leftMs > 0) return { recheckMs: Math.min(leftMs, longestTimerMs) };
  await clusterApi.delete(
    resource,
    metadata,
    { uid: metadata.uid ?? '', tombstone: { cause: 'Finished' } },
    signal,
  );
  return undefined;
}
