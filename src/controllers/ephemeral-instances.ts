import { isApiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances as resource } from '../api/generated/resources.ts';
import { hasEphemeralInstanceEnded } from '../api/instance/should-run.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';

/** Deletes each ephemeral instance that its member reports as ended. A member may not delete objects itself. */
export function createEphemeralInstancesController(
  instances: Informer<Instance>,
  clusterApi: Pick<ClusterWriter, 'delete'>,
  tools: ControllerTools,
): Controller {
  const { events } = tools;
  return createKeyedController(tools, {
    name: 'ephemeral-instances',
    workers: 2,
    keys: ownKeys(instances, ({ after }) => isDue(after)),
    async handle(key, signal) {
      const stored = instances.get(key);
      if (!isDue(stored)) return undefined;
      // The deletion is conditional on the resourceVersion, because the instance may no longer be ephemeral.
      const { uid = '', resourceVersion = '' } = stored.metadata;
      try {
        await clusterApi.delete(resource, stored.metadata, { uid, resourceVersion }, signal);
        events.record(stored, 'Normal', 'Deleting', 'is ephemeral and has stopped');
      } catch (error) {
        if (!isApiError(error, 'Conflict', 'NotFound')) throw error;
      }
      return undefined;
    },
  });
}

function isDue(instance: Instance | undefined): instance is Instance {
  return instance !== undefined && hasEphemeralInstanceEnded(instance) && !isDeleting(instance.metadata);
}
