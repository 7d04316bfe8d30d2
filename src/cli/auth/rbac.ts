import type { KubernetesObject } from '../../api/meta.ts';
import type { Rule, Subject } from '../../api/permissions.ts';
import type { Resource } from '../../api/resource.ts';
import { UsageError } from '../usage-error.ts';

export interface Role extends KubernetesObject {
  readonly rules: readonly Rule[];
}

export interface Binding extends KubernetesObject {
  readonly subjects?: readonly Subject[];
  readonly roleRef: { readonly kind: string; readonly name: string };
}

const apiVersion = 'rbac.authorization.k8s.io/v1';
export const roles: Resource<Role> = { apiVersion, kind: 'Role', plural: 'roles', namespaced: true };
export const roleBindings: Resource<Binding> = {
  apiVersion,
  kind: 'RoleBinding',
  plural: 'rolebindings',
  namespaced: true,
};
export const clusterRoleBindings: Resource<Binding> = {
  ...{ apiVersion, kind: 'ClusterRoleBinding', plural: 'clusterrolebindings', namespaced: false },
};

/** `NAME` or `user:NAME`, `group:NAME`, `serviceaccount:NAMESPACE/NAME`. */
export function parseSubject(word: string): Subject {
  const [, prefix = 'user', name = word] = /^(user|group|serviceaccount):(.*)$/s.exec(word) ?? [];
  const [, namespace, account] = /^([^/]+)\/([^/]+)$/.exec(name) ?? [];
  if (prefix !== 'serviceaccount' && name !== '') return { kind: prefix === 'user' ? 'User' : 'Group', name };
  if (namespace !== undefined && account !== undefined)
    return { kind: 'ServiceAccount', namespace, name: account };
  throw new UsageError(`"${word}" is nobody; write NAME, group:NAME or serviceaccount:NAMESPACE/NAME`);
}

/** The same text for the same subject, which `parseSubject` takes again. */
export function formatSubject({ kind, name, namespace = '' }: Subject): string {
  if (kind === 'ServiceAccount') return `serviceaccount:${namespace}/${name}`;
  return kind === 'User' && !/^(user|group|serviceaccount):/.test(name)
    ? name
    : `${kind.toLowerCase()}:${name}`;
}
