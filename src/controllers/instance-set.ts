import { ignoreReasons } from '../api/api-error.ts';
import type { InstanceSet } from '../api/generated/instance-set.ts';
import {
  instances,
  instanceSets as resource,
  operations,
  snapshots,
  storageVolumes,
} from '../api/generated/resources.ts';
import { findOwningSet } from '../api/instance/instance-set.ts';
import { instanceSetLabel } from '../api/instance/set-marks.ts';
import { readReplicaState } from '../api/link/replica.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { keyInNamespaceOf, keyOf, type Resource } from '../api/resource.ts';
import { replicasStep, type ReplicasDeps } from '../reconcilers/instanceset/replicas.ts';
import { rolloutSnapshotLabel } from '../api/capture/build-capture.ts';
import type { RolloutWrite } from '../reconcilers/instanceset/rollout-step.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { listKeysWhere, relatedKeys, type KeyStream } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { keyOfSet } from './views/indexes.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { enqueueOnChange } from './views/wakers.ts';

type Writer = Pick<ClusterApi, 'create' | 'delete' | 'get' | 'mergePatch'>;

const quietMs = 100;
const otherResources: readonly Resource<KubernetesObject>[] = [operations, snapshots, storageVolumes];

export function createInstanceSetController(
  { informers, indexes }: ClusterView,
  clusterApi: Writer,
  tools: ControllerTools,
  isColdStart: boolean,
): Controller {
  const { clock } = tools;
  const coldStartedMs = isColdStart ? clock.now() : undefined;
  const depsFor = (set: InstanceSet): ReplicasDeps => ({
    listOwned: () =>
      indexes.instancesBySet.of(keyOf(set)).filter((one) => findOwningSet(one)?.uid === set.metadata.uid),
    isStandby: () =>
      readReplicaState(informers.namespaces.get(set.metadata.namespace ?? '')).mode === 'standby',
    listOrphans: () => indexes.orphansBySet.of(keyOf(set)),
    async isCurrent(signal) {
      const { uid, generation, deletionTimestamp } =
        (await clusterApi.get(resource, set.metadata, signal))?.metadata ?? {};
      return (
        uid === set.metadata.uid && generation === set.metadata.generation && deletionTimestamp === undefined
      );
    },
    hasInstance: (name) => informers.instances.get(keyInNamespaceOf(set, name)) !== undefined,
    hasVolume: (name) => informers.storageVolumes.get(keyInNamespaceOf(set, name)) !== undefined,
    listSnapshots: (name) =>
      indexes.snapshotsBySource
        .of(keyInNamespaceOf(set, name))
        .filter(({ spec }) => spec.of.kind === 'Instance'),
    getOperation: (name) => informers.operations.get(keyInNamespaceOf(set, name)),
    nowMs: () => clock.now(),
    coldStartedMs,
    // These errors mean that the cache is stale. The missing change requeues the key when it arrives.
    write: (write, signal) =>
      send(clusterApi, write, set.status?.requestedBy, signal).catch(
        ignoreReasons('AlreadyExists', 'Conflict', 'NotFound'),
      ),
  });
  const on = <T extends KubernetesObject>(
    informer: Informer<T>,
    toKey: (object: T) => string | undefined,
  ): KeyStream =>
    relatedKeys(
      informer,
      ({ before, after }) => [before, after].flatMap((one) => (one && toKey(one)) ?? []),
      { quietMs, clock },
    );
  return createController<InstanceSet, ReplicasDeps>(
    {
      resource,
      informer: informers.instanceSets,
      statusSteps: [replicasStep],
      // The garbage collector deletes the set's instances.
      deletionSteps: [],
      depsFor,
      alsoOn: [
        on(informers.instances, (one) => keyOfSet(one) ?? keyInLabel(one, instanceSetLabel)),
        // Every set of the namespace, because a volume that a user or a restore has created lacks the label.
        relatedKeys(informers.storageVolumes, ({ before, after }) =>
          after === undefined
            ? listKeysWhere(
                informers.instanceSets,
                ({ metadata }) => metadata.namespace === before?.metadata.namespace,
              )
            : [],
        ),
        enqueueOnChange(informers.namespaces, informers.instanceSets, clock, {
          when: ({ before, after }) => readReplicaState(before).mode !== readReplicaState(after).mode,
          concerns: ({ metadata }, { key }) => metadata.namespace === key,
        }),
        on(informers.snapshots, (one) => keyInLabel(one, rolloutSnapshotLabel)),
        on(informers.operations, (one) => keyInLabel(one, instanceSetLabel)),
      ],
    },
    tools,
  );
}

function keyInLabel(object: KubernetesObject, label: string): string | undefined {
  const name = object.metadata.labels?.[label];
  return name && keyInNamespaceOf(object, name);
}

function send(
  clusterApi: Writer,
  write: RolloutWrite,
  requestedBy: string | undefined,
  signal: AbortSignal,
): Promise<unknown> {
  const { object } = write;
  const target: Resource<KubernetesObject> =
    otherResources.find(({ kind }) => kind === object.kind) ?? instances;
  switch (write.verb) {
    case 'create':
      return clusterApi.create(target, object, signal);
    case 'delete': {
      const { uid = '', resourceVersion = '' } = object.metadata;
      const options = write.isConditional === true ? { uid, resourceVersion } : { uid };
      return clusterApi.delete(target, object.metadata, { ...options, requestedBy }, signal);
    }
    case 'update':
      return commitDraft(clusterApi, { resource: target, stored: write.before, draft: object }, signal);
  }
}
