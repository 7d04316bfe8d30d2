import { clusterRoleBindings, clusterRoles, type PolicyRule } from '../../../src/api/builtin.ts';
import type { ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { requestOnce } from '../../../src/runtime/request.ts';

const { signal } = new AbortController();

/** Gives these rights in the whole cluster, in place of those that it gave before. */
export async function grant(
  api: ClusterApi,
  kind: 'Group' | 'User',
  name: string,
  ...rules: PolicyRule[]
): Promise<void> {
  const head = { apiVersion: clusterRoles.apiVersion, metadata: { name } };
  const options = { fieldManager: 'test', isForced: true };
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name } as const;
  await api.apply(clusterRoles, { ...head, kind: 'ClusterRole', rules }, options, signal);
  const binding = { ...head, kind: 'ClusterRoleBinding', roleRef, subjects: [{ kind, name }] };
  await api.apply(clusterRoleBindings, binding, options, signal);
}

export async function whoAmI(endpoint: ApiEndpoint): Promise<object> {
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
  const { status } = await requestOnce<{ status: { userInfo: object } }>(
    endpoint,
    { method: 'POST', path, body },
    20_000,
    signal,
  );
  return status.userInfo;
}
