import type { Permission, Rule } from '../../api/access/permissions.ts';
import { clusterRoleAliases, namespaceRoleAliases } from '../../api/access/role-words.ts';
import type { RoleBinding } from '../../api/builtin.ts';
import type { PolicyRule } from '../../api/builtin.ts';
import { musterGroup } from '../../api/meta.ts';
import { UsageError } from '../../base/usage-error.ts';

const apiGroup = 'rbac.authorization.k8s.io';

/** Where a role is granted. An empty scope means the whole cluster. */
export interface Scope {
  readonly namespace?: string | undefined;
  readonly instance?: string | undefined;
}

type Rights = readonly (readonly [resource: string, ...verbs: readonly string[]])[];

const viewing: Rights = [
  ['instances', 'get', 'list', 'watch'],
  ['instances/state', 'get'],
];
const using: Rights = [
  ...viewing,
  ...['console', 'exec', 'portforward'].map((part) => [`instances/${part}`, 'create'] as const),
  ['instances/files', 'get', 'update', 'delete'],
  ['instances/log', 'get'],
];
const operating: Rights = [...using, ['instances/state', 'patch'], ['operations', 'create', 'get']];
/** Roles for one instance. An RBAC rule can name an instance but a binding cannot, so each needs its own Role. */
const ofInstance = new Map<string, Rights>([
  ['viewer', viewing],
  ['user', using],
  ['operator', operating],
  ['manager', [...operating, ['instances', 'update', 'patch', 'delete']]],
]);

export function findRole(word: string, { namespace, instance }: Scope): RoleBinding['roleRef'] {
  const clusterRoles = namespace === undefined ? clusterRoleAliases : namespaceRoleAliases;
  const name = clusterRoles.get(word);
  if (instance === undefined && name !== undefined) return { apiGroup, kind: 'ClusterRole', name };
  if (instance !== undefined && ofInstance.has(word))
    return { apiGroup, kind: 'Role', name: `muster:${word}:${instance}` };
  const words = [...(instance === undefined ? clusterRoles : ofInstance).keys()].join(', ');
  throw new UsageError(
    `there is no role "${word}" for ${describeScope({ namespace, instance })}; use one of ${words}`,
  );
}

export function buildInstanceRules(word: string, instance: string): (PolicyRule & Rule)[] {
  return (ofInstance.get(word) ?? []).map(([resource, ...verbs]) => ({
    apiGroups: [musterGroup],
    resources: [resource],
    verbs,
    // Operations have generated names, so the rule cannot name them. Admission checks the instance that each one targets.
    ...(resource === 'operations' ? {} : { resourceNames: [instance] }),
  }));
}

/** The reverse of `findRole`: returns the word for a built-in role, or the kind and name of any other. */
export function toRoleAliasAndScope(
  { kind, name }: Permission['role'],
  namespace: string | undefined,
): Scope & { readonly word: string } {
  const [, word = '', instance] = /^muster:(\w+):(.+)$/.exec(name) ?? [];
  if (kind === 'Role' && ofInstance.has(word)) return { word, namespace, instance };
  const known = [...(namespace === undefined ? clusterRoleAliases : namespaceRoleAliases)].find(
    ([, role]) => role === name,
  );
  return {
    word: kind === 'ClusterRole' && known !== undefined ? known[0] : `${kind.toLowerCase()}/${name}`,
    namespace,
  };
}

export function describeScope({ namespace, instance }: Scope): string {
  if (namespace === undefined) return 'the cluster';
  return instance === undefined ? `namespace ${namespace}` : `instance ${namespace}/${instance}`;
}
