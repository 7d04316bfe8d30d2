import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import { resourceQuotas } from '../../api/builtin.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { instances, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { resourcePath, type Resource } from '../../api/resource.ts';
import { valueAt } from '../../base/json-object.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import type { ReplicasPlan } from '../../reconcilers/instanceset/plan-replicas.ts';
import type { ApiRequest } from '../../runtime/request.ts';
import type { Scenario } from '../scenario.ts';

/** Passes a write of a controller through admission. Rejects with its refusal. */
export type SendAsController = (request: ApiRequest) => Promise<void>;

/** Returns the sets in the namespaces whose quota is changed or deleted. */
export function listSetsWithChangedQuota(scenario: Scenario): readonly InstanceSet[] {
  const namespaces = scenario
    .listTransitions(resourceQuotas)
    .flatMap(({ before, after }) =>
      isDeepStrictEqual(valueAt(before, ['spec']), valueAt(after, ['spec']))
        ? []
        : (before?.metadata.namespace ?? []),
    );
  return [...new Set(namespaces)]
    .flatMap((namespace) => scenario.viewAfter().list(instanceSets, namespace))
    .filter(({ metadata }) => !isDeleting(metadata));
}

/** Creates the replicas that a set lacks. Returns true if it lacked some and now has all, so that its rollout continues. */
export async function createMissingReplicas(
  scenario: Scenario,
  set: InstanceSet,
  { create, volumes }: ReplicasPlan,
  send: SendAsController,
): Promise<boolean> {
  const post = async (resource: Resource<KubernetesObject>, object: KubernetesObject): Promise<void> => {
    if (scenario.viewAfter().get(resource, object.metadata) !== undefined) return;
    const path = resourcePath(resource, { namespace: set.metadata.namespace ?? '' });
    await send({ method: 'POST', path, body: object });
    scenario.note(object, { type: 'Create', message: 'created' }, set);
  };
  try {
    for (const volume of volumes) await post(storageVolumes, volume);
    for (const instance of create) await post(instances, instance);
    return create.length > 0;
  } catch (error) {
    if (!isApiError(error)) throw error;
    return false;
  }
}
