import { isApiError } from '../../api/api-error.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { resourcePath, type Resource } from '../../api/resource.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import type { Client } from '../../restore/client.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';

const discoveryMs = 15_000;

/** Returns the path of the subresource, or undefined if the member runs an earlier release that lacks it. */
export async function findSubresource(
  { endpoint, namespace, signal }: ClusterConnection,
  { kind, name }: SnapshotOf,
  subresource: 'export' | 'import',
): Promise<string | undefined> {
  const resource: Resource<KubernetesObject> = snapshotSources[kind];
  const request = { method: 'GET', path: `/apis/${resource.apiVersion}` } as const;
  const { resources } = await requestOnce<{ resources: { name: string }[] }>(
    endpoint,
    request,
    discoveryMs,
    signal,
  );
  const isServed = resources.some((served) => served.name === `${resource.plural}/${subresource}`);
  return isServed ? `${resourcePath(resource, { namespace, name })}/${subresource}` : undefined;
}

/** Adapts the connection, so that the member's export and import code can run in this process. */
export function toExportClient(connection: ClusterConnection): Client {
  return { ...connection, lasting: connection.signal };
}

/** Rethrows a taken name, or an instance or volume without a disk, as a usage error. */
export function rethrowAsUsageError(error: unknown): never {
  throw isApiError(error, 'AlreadyExists', 'Conflict') ? new UsageError(error.message) : error;
}
