import { isDeepStrictEqual } from 'node:util';

import { apiError } from '../../api/api-error.ts';
import { mastersGroup } from '../../api/names.ts';
import type { Condition } from '../../consensus/store/store.ts';
import type { User } from '../authn/user.ts';
import { findUncoveredPermissions } from '../authz/find-uncovered-permissions.ts';
import { parseRole, parseRoleReference } from '../authz/parse-policy.ts';
import { type PolicyRule, rbacGroup } from '../authz/policy-rule.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { storageKey, storagePrefix } from '../registry/storage-key.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';

/**
 * Prevents privilege escalation: users can grant only permissions that they hold. Otherwise permission to write roles would
 * allow everything. The verb `escalate` on a role, and `bind` on a binding's role, bypass this check.
 */
export const admitRbacWrite: AdmissionRule = (request, deps) => {
  const { operation, kind, user, object } = request;
  if (kind.served.group !== rbacGroup || operation === 'delete' || object === undefined) return undefined;
  if (user.groups.includes(mastersGroup)) return undefined;
  const { rules, conditions } = kind.served.plural.endsWith('bindings')
    ? grantOfBinding(request, deps)
    : { rules: rulesOfRole(request, deps), conditions: [] };
  const missing = findUncoveredPermissions(rules, deps.authorizer.rulesFor(user, request.place.namespace));
  if (missing.length > 0) throw escalation(request, missing);
  return { conditions };
};

interface Grant {
  readonly rules: readonly PolicyRule[];
  readonly conditions: readonly Condition[];
}

function rulesOfRole(
  { kind, place, user, object, stored }: AdmissionRequest,
  deps: WriteDeps,
): readonly PolicyRule[] {
  const attributes = {
    verb: 'escalate',
    group: rbacGroup,
    resource: kind.served.plural,
    name: place.name,
    ...(place.namespace === undefined ? {} : { namespace: place.namespace }),
  };
  const isExempt = deps.authorizer.decide(user, attributes).isAllowed;
  if (isExempt || object === undefined) return [];
  const { rules, aggregates } = parseRole(object);
  const before = stored === undefined ? [] : parseRole(stored).aggregates;
  // An aggregated role gains the rules of any role that is labelled later, so creating one requires all permissions.
  const isNewAggregation = aggregates.length > 0 && !isDeepStrictEqual(aggregates, before);
  return isNewAggregation ? [...rules, ...everything] : rules;
}

const nothing: PolicyRule = {
  verbs: ['*'],
  apiGroups: [],
  resources: [],
  resourceNames: [],
  nonResourceURLs: [],
};
const everything: readonly PolicyRule[] = [
  { ...nothing, apiGroups: ['*'], resources: ['*'] },
  { ...nothing, nonResourceURLs: ['*'] },
];

/** Returns the rules of the binding's role, with a precondition that repeats the check if the role changes concurrently. */
function grantOfBinding({ place, user, object }: AdmissionRequest, deps: WriteDeps): Grant {
  const role = parseRoleReference(object ?? {});
  const resource = role.kind === 'Role' ? 'roles' : 'clusterroles';
  const { namespace } = place;
  const attributes = {
    verb: 'bind',
    group: rbacGroup,
    resource,
    name: role.name,
    ...(namespace === undefined ? {} : { namespace }),
  };
  if (deps.authorizer.decide(user, attributes).isAllowed) return { rules: [], conditions: [] };
  const rules = deps.policies.rulesOf(role, namespace);
  // The role must exist, because the user who creates it later would otherwise decide what the binding grants.
  if (rules === undefined) throw missingRole(resource, role.name);
  const rolePlace = role.kind === 'Role' ? { namespace, name: role.name } : { name: role.name };
  const key = storageKey(storagePrefix(rbacGroup, resource), rolePlace);
  return { rules, conditions: [{ key, revision: deps.store.get(key)?.revision ?? 0 }] };
}

function missingRole(resource: string, name: string): Error {
  const message =
    `${resource}.${rbacGroup} "${name}" not found: a binding to a role that does not exist yet ` +
    'requires permission to "bind" it';
  return apiError('NotFound', message, { name, group: rbacGroup, kind: resource });
}

function escalation({ kind, place, user }: AdmissionRequest, missing: readonly PolicyRule[]): Error {
  const problem = `${describeUser(user)} is attempting to grant RBAC permissions not currently held`;
  return forbiddenWrite(kind, place.name, `${problem}:\n${missing.map(describeRule).join('\n')}`);
}

function describeUser({ name, groups }: User): string {
  return `user ${JSON.stringify(name)} (groups=[${groups.map((group) => JSON.stringify(group)).join(' ')}])`;
}

const maxWordChars = 512;

function describeRule(rule: PolicyRule): string {
  const lists = [
    ['APIGroups', rule.apiGroups],
    ['Resources', rule.resources],
    ['ResourceNames', rule.resourceNames],
    ['NonResourceURLs', rule.nonResourceURLs],
    ['Verbs', rule.verbs],
  ] as const;
  const given = lists.filter(([, values]) => values.length > 0);
  return `{${given.map(([name, values]) => `${name}:${JSON.stringify(values.map((one) => one.slice(0, maxWordChars)))}`).join(', ')}}`;
}
