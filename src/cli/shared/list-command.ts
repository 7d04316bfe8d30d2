import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { formatObjects, type Column, type OutputForm } from './output.ts';

/** Returns a command that prints all objects of a kind; for a namespaced kind, those in the current namespace. */
export function createListCommand<T extends KubernetesObject>(
  resource: Resource<T>,
  columns: readonly Column<T>[],
): (connection: ClusterConnection, flags: { readonly output: OutputForm }) => Promise<void> {
  return async ({ clusterApi, namespace, signal }, { output }) => {
    const { items } = await clusterApi.list(resource, resource.namespaced ? { namespace } : {}, signal);
    process.stdout.write(formatObjects(items, columns, output));
  };
}
