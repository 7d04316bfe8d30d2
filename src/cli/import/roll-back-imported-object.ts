import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import type { DeleteOptions } from '../../runtime/cluster-api.ts';
import { deleteTemporaryObject } from '../../runtime/delete-temporary-object.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';

export const cleanupMs = 60_000;

/** Deletes a part of a failed import, also after an interruption. */
export async function rollBackImportedObject(
  { clusterApi, namespace }: ClusterConnection,
  resource: Resource<KubernetesObject>,
  name: string,
  preconditions: Pick<DeleteOptions, 'uid'> = {},
): Promise<void> {
  await deleteTemporaryObject(
    clusterApi,
    resource,
    { name: { name, namespace }, ...preconditions },
    AbortSignal.timeout(cleanupMs),
  ).catch((error: unknown) =>
    console.error(`Cannot delete ${resource.kind} ${name}: ${describeError(error)}`),
  );
}
