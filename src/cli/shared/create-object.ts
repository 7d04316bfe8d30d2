import { isApiError } from '../../api/api-error.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitForDeletion } from './wait-for-deletion.ts';

/** Creates an object, in the current namespace if its kind has one. `ifTaken` is the usage error for a name that exists. */
export async function createObject<T extends KubernetesObject>(
  { clusterApi, namespace, signal }: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  resource: Resource<T>,
  name: string,
  fields: Omit<T, 'apiVersion' | 'kind' | 'metadata'> & { readonly metadata?: Partial<ObjectMeta> },
  ifTaken?: string,
): Promise<T> {
  const { apiVersion, kind, namespaced } = resource;
  const metadata = { ...fields.metadata, name, ...(namespaced && { namespace }) };
  const create = (): Promise<T> =>
    clusterApi.create(resource, { apiVersion, kind, ...fields, metadata } as T, signal);
  try {
    return await create().catch(async (error: unknown) => {
      if (!isBeingDeleted(error)) throw error;
      const previous = await clusterApi.get(resource, metadata, signal);
      if (previous !== undefined) await waitForDeletion({ clusterApi, signal }, resource, previous);
      return create();
    });
  } catch (error) {
    if (ifTaken === undefined || !isApiError(error, 'AlreadyExists')) throw error;
    const stuck = `${kind} "${name}" is still being deleted; "kubectl describe" shows why`;
    throw new UsageError(isBeingDeleted(error) ? stuck : ifTaken);
  }
}

function isBeingDeleted(error: unknown): boolean {
  return isApiError(error, 'AlreadyExists') && error.message.startsWith('object is being deleted');
}
