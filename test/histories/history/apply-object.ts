import { admissionPolicies, admissionPolicyBindings } from '../../../src/api/access/admission-policy.ts';
import * as builtin from '../../../src/api/builtin.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';

const resources = Object.values({
  ...builtin,
  ...kinds,
  admissionPolicies,
  admissionPolicyBindings,
}) as Resource<KubernetesObject>[];

export interface Manifest {
  readonly resource: Resource<KubernetesObject>;
  readonly object: KubernetesObject;
}

/** Finds the object's kind, and gives it the namespace if that kind has one. */
export function toManifest(given: object, namespace = 'default'): Manifest {
  const object = given as KubernetesObject;
  const resource = resources.find(({ kind }) => kind === object.kind);
  if (resource === undefined) throw new Error(`there is no kind ${object.kind}`);
  const metadata = { ...object.metadata, ...(resource.namespaced && { namespace }) };
  return { resource, object: { ...object, metadata } };
}

/** Does what `kubectl apply --server-side --force-conflicts` does. */
export function applyObject(
  api: ClusterApi,
  { resource, object }: Manifest,
  signal: AbortSignal,
  isDryRun = false,
): Promise<KubernetesObject> {
  return api.apply(resource, object, { fieldManager: 'kubectl', isForced: true, isDryRun }, signal);
}
