import { apiError } from '../../api/api-error.ts';
import { musterGroup } from '../../api/meta.ts';
import { mastersGroup } from '../../api/names.ts';
import type { User } from '../authn/user.ts';
import type { Binding, Subject } from './parse-policy.ts';
import type { PolicyCache } from './policy-cache.ts';
import { type Attributes, type PolicyRule, isPathAttributes, ruleCovers } from './policy-rule.ts';

export interface Decision {
  readonly isAllowed: boolean;
  readonly reason: string;
}

/** Role-based access control: a request is forbidden unless a bound rule allows it. */
export interface Authorizer {
  decide(user: User, attributes: Attributes): Decision;
  /** Returns the user's rules in the namespace, or cluster-wide if none is given. */
  rulesFor(user: User, namespace: string | undefined): readonly PolicyRule[];
  /** Returns the bindings that give the user's rules. `everywhere` includes those of all namespaces. */
  grantsOf(user: User, namespace: string | typeof anyNamespace | undefined): Iterable<Grant>;
  /** Returns the bindings whose subjects `decide` would allow. */
  grantsFor(attributes: Attributes): Iterable<Grant>;
}

export const anyNamespace = Symbol('all namespaces');

export function createAuthorizer(policies: PolicyCache): Authorizer {
  const grantsOf: Authorizer['grantsOf'] = (user, namespace) =>
    grants(policies, namespace, (binding) => isBound(binding, user));
  return {
    decide(user, attributes) {
      if (user.groups.includes(mastersGroup)) return { isAllowed: true, reason: '' };
      const [grant] = covering(policies, attributes, (binding) => isBound(binding, user));
      if (grant === undefined) return { isAllowed: false, reason: '' };
      const { name, role } = grant.binding;
      return {
        isAllowed: true,
        reason: `RBAC: allowed by ${grant.kind} "${name}" of ${role.kind} "${role.name}"`,
      };
    },
    rulesFor: (user, namespace) => [...grantsOf(user, namespace)].flatMap(({ rules }) => [...rules]),
    grantsOf,
    grantsFor: (attributes) => covering(policies, attributes, () => true),
  };
}

function* covering(
  policies: PolicyCache,
  asked: Attributes,
  counts: (binding: Binding) => boolean,
): Generator<Grant> {
  const attributes = toBackingResourceAttributes(asked);
  const namespace = isPathAttributes(attributes) ? undefined : attributes.namespace;
  for (const grant of grants(policies, namespace, counts)) {
    if (grant.rules.some((rule) => ruleCovers(rule, attributes))) yield grant;
  }
}

const viewGroups = new Set(['', 'metrics.k8s.io']);
const behindResources: Readonly<Record<string, string>> = { pods: 'instances', nodes: 'members' };
const behindSubresources: Readonly<Record<string, string>> = { attach: 'console' };

/**
 * Authorizes the Pod and Node views with the permissions on Instances and Members only. A role written for Pods elsewhere
 * grants nothing here, and a user who may read an Instance needs no extra rule for its Pod.
 */
export function toBackingResourceAttributes<T extends Attributes>(attributes: T): T {
  if (isPathAttributes(attributes) || !viewGroups.has(attributes.group)) return attributes;
  const { resource, subresource } = attributes;
  if (!Object.hasOwn(behindResources, resource)) return attributes;
  return {
    ...attributes,
    group: musterGroup,
    resource: behindResources[resource] ?? resource,
    ...(subresource === undefined ? {} : { subresource: behindSubresources[subresource] ?? subresource }),
  };
}

export interface Grant {
  readonly binding: Binding;
  readonly kind: 'ClusterRoleBinding' | 'RoleBinding';
  /** Set for a RoleBinding. */
  readonly namespace?: string;
  readonly rules: readonly PolicyRule[];
}

function* grants(
  policies: PolicyCache,
  where: string | typeof anyNamespace | undefined,
  counts: (binding: Binding) => boolean,
): Generator<Grant> {
  for (const binding of policies.clusterBindings()) {
    if (!counts(binding)) continue;
    yield { binding, kind: 'ClusterRoleBinding', rules: policies.rulesOf(binding.role, undefined) ?? [] };
  }
  if (where === undefined) return;
  for (const [namespace, binding] of policies.namespaceBindings(where === anyNamespace ? undefined : where)) {
    if (!counts(binding)) continue;
    yield { binding, kind: 'RoleBinding', namespace, rules: policies.rulesOf(binding.role, namespace) ?? [] };
  }
}

function isBound({ subjects }: Binding, user: User): boolean {
  return subjects.some((subject) => isSubject(subject, user));
}

export function isSubject({ kind, name, namespace }: Subject, user: User): boolean {
  if (kind === 'User') return name === user.name;
  if (kind === 'Group') return user.groups.includes(name);
  return kind === 'ServiceAccount' && user.name === `system:serviceaccount:${namespace}:${name}`;
}

/** Throws a 403 unless the user is authorized. */
export function requirePermission(authorizer: Authorizer, user: User, attributes: Attributes): void {
  if (!authorizer.decide(user, attributes).isAllowed) throw forbidden(user, attributes);
}

export function forbidden(user: User, asked: Attributes): Error {
  const attributes = toBackingResourceAttributes(asked);
  if (isPathAttributes(attributes)) {
    const { verb, path } = attributes;
    return apiError('Forbidden', `forbidden: User "${user.name}" cannot ${verb} path "${path}"`, {});
  }
  const { verb, group, resource, subresource, namespace, name } = attributes;
  const qualified = group === '' ? resource : `${resource}.${group}`;
  const what = subresource === undefined ? resource : `${resource}/${subresource}`;
  const where = namespace === undefined ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const message =
    `${qualified}${name === undefined ? '' : ` "${name}"`} is forbidden: User "${user.name}" cannot ${verb} ` +
    `resource "${what}" in API group "${group}" ${where}`;
  const details = { ...(name === undefined ? {} : { name }), group, kind: resource };
  return apiError('Forbidden', message, details);
}
