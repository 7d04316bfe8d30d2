import { isApiError } from '../../api/api-error.ts';
import { clusterRoleBindings, namespaces, secrets, serviceAccounts } from '../../api/builtin.ts';
import {
  clusterGroups,
  clusters,
  gitRepositories,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { hasSameDesiredState } from '../../runtime/commit.ts';

const made: readonly Resource<KubernetesObject>[] = [
  clusterGroups,
  clusterRoleBindings,
  clusters,
  gitRepositories,
  namespaces,
  networks,
  profiles,
  secrets,
  serviceAccounts,
  storagePools,
  storageVolumes,
] as readonly Resource<KubernetesObject>[]; // only the paths matter here

/** Creates or patches the object. As in LXD, fields that the preseed omits keep their values. */
export async function putObject(
  clusterApi: Pick<ClusterApi, 'create' | 'get' | 'mergePatch'>,
  object: KubernetesObject,
  signal: AbortSignal,
  patch = object,
): Promise<'changed' | 'created' | 'unchanged'> {
  const resource = resourceOf(object.kind);
  const { name, namespace } = object.metadata;
  const objectName = namespace === undefined ? { name } : { namespace, name };
  const stored = await clusterApi.get(resource, objectName, signal);
  if (stored === undefined) {
    try {
      await clusterApi.create(resource, object, signal);
      return 'created';
    } catch (error) {
      // A new cluster creates its default network and profile concurrently.
      if (!isApiError(error, 'AlreadyExists')) throw error;
      return putObject(clusterApi, object, signal, patch);
    }
  }
  const options = { fieldManager: 'muster-init' };
  const after = await clusterApi.mergePatch(resource, objectName, patch, options, signal);
  return hasSameDesiredState(stored, after) ? 'unchanged' : 'changed';
}

function resourceOf(kind: string): Resource<KubernetesObject> {
  const resource = made.find((one) => one.kind === kind);
  if (resource === undefined) throw new Error(`a preseed cannot create a ${kind}`);
  return resource;
}
