import * as builtin from '../../../src/api/builtin.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';

const resources = Object.values({ ...builtin, ...kinds }) as Resource<KubernetesObject>[];

/** Does what `kubectl apply --server-side --force-conflicts` does. */
export async function applyObject(
  api: ClusterApi,
  given: object,
  namespace: string,
  signal: AbortSignal,
): Promise<void> {
  const object = given as KubernetesObject;
  const resource = resources.find(({ kind }) => kind === object.kind);
  if (resource === undefined) throw new Error(`there is no kind ${object.kind}`);
  const metadata = { ...object.metadata, ...(resource.namespaced && { namespace }) };
  await api.apply(resource, { ...object, metadata }, { fieldManager: 'kubectl', isForced: true }, signal);
}
