import { isApiError } from '../api/api-error.ts';
import { operations } from '../api/generated/resources.ts';
import { keyOf } from '../api/resource.ts';
import { listSpecOperations } from '../operations/spec-requests.ts';
import type { Target } from '../operations/step.ts';
import type { Informer } from '../runtime/informer.ts';
import { mergeKeys, ownKeys, type KeyStream } from '../runtime/key-stream.ts';
import type { Controller } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ControllerInformers } from './informers.ts';
import type { OperationTools } from './operation.ts';

/** Creates an Operation for each pending `spec.restore` and `spec.rebuild`. */
export function createSpecRequestController(
  informers: ControllerInformers,
  tools: OperationTools,
): Controller {
  const { clusterApi } = tools;
  const { instances, storageVolumes } = informers;
  const withRequests = <T extends Target>(informer: Informer<T>): KeyStream =>
    ownKeys(informer, ({ after }) => after !== undefined && listSpecOperations(after).length > 0);
  return createKeyedController(tools, {
    name: 'spec-requests',
    workers: 2,
    keys: mergeKeys(withRequests(instances), withRequests(storageVolumes)),
    async handle(key, signal) {
      const wanted = [instances.get(key), storageVolumes.get(key)].flatMap((target) =>
        target === undefined ? [] : listSpecOperations(target),
      );
      for (const operation of wanted.filter((one) => informers.operations.get(keyOf(one)) === undefined)) {
        await clusterApi.create(operations, operation, signal).catch((error: unknown) => {
          // Forbidden: the feature level is below 4 or a quota is exceeded, and the member carries out the request without an
          // Operation. Invalid: the member has already carried out the request.
          if (!isApiError(error, 'AlreadyExists', 'Forbidden', 'Invalid')) throw error;
        });
      }
      return undefined;
    },
  });
}
