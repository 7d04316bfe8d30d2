import { ignoreReasons } from '../api/api-error.ts';
import type { InstanceSet } from '../api/generated/instance-set.ts';
import { instances, instanceSets as resource } from '../api/generated/resources.ts';
import { findOwningSet } from '../api/instance/instance-set.ts';
import { formatKey, keyOf } from '../api/resource.ts';
import { replicas, type ReplicasDeps } from '../reconcilers/instanceset/replicas.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import { relatedKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { keyOfSet } from './views/indexes.ts';
import type { World } from './views/world.ts';

const quietMs = 100;

export function createInstanceSetController(
  { informers, indexes }: World,
  clusterApi: Pick<ClusterWriter, 'create' | 'delete'>,
  tools: ControllerTools,
): Controller {
  const depsFor = (set: InstanceSet): ReplicasDeps => ({
    listOwned: () =>
      indexes.instancesBySet.of(keyOf(set)).filter((one) => findOwningSet(one)?.uid === set.metadata.uid),
    exists: (name) => informers.instances.get(formatKey({ ...set.metadata, name })) !== undefined,
    async create(instance, signal) {
      // Made in the pass before, and not in the cache yet.
      await clusterApi.create(instances, instance, signal).catch(ignoreReasons('AlreadyExists'));
    },
    remove: ({ metadata }, signal) =>
      clusterApi.delete(instances, metadata, { uid: metadata.uid ?? '' }, signal),
  });
  return createController<InstanceSet, ReplicasDeps>(
    {
      resource,
      informer: informers.instanceSets,
      statusSteps: [replicas],
      // The garbage collector takes its instances along.
      deletionSteps: [],
      depsFor,
      alsoOn: [
        relatedKeys(
          informers.instances,
          ({ before, after }) =>
            [before, after].flatMap((instance) => (instance && keyOfSet(instance)) ?? []),
          { quietMs, clock: tools.clock },
        ),
      ],
    },
    tools,
  );
}
