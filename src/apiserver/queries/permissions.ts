import { permissions, type Permission } from '../../api/access/permissions.ts';
import { musterGroup } from '../../api/meta.ts';
import type { Store } from '../../consensus/store/store.ts';
import { listGroupsByUser } from '../authn/identities.ts';
import { authenticatedGroup, parseAccount, userOfAccount, type User } from '../authn/user.ts';
import {
  requirePermission,
  anyNamespace,
  isSubject,
  type Authorizer,
  type Grant,
} from '../authz/authorizer.ts';
import type { Subject } from '../authz/parse-policy.ts';
import { isPathAttributes, type Attributes } from '../authz/policy-rule.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import { checkVerb, findResource, type Query, type QueryRequest } from './query.ts';

interface PermissionDeps {
  readonly authorizer: Authorizer;
  readonly registry: KindRegistry;
  readonly store: Store;
}

/** Answers "who may do this" and "what may this subject do", with the same bindings and code that authorize requests. */
export function createPermissionsQuery(deps: PermissionDeps): Query {
  return async (question) => {
    // Wait for earlier writes, so that a permission that was just revoked through another member is not listed.
    await deps.store.readBarrier(question.signal);
    const found = question.parameters.has('verb') ? findWhoCan(deps, question) : findWhatCan(deps, question);
    // Remove duplicates, because the default bindings are both built in and stored.
    const items = new Map(
      found.map((one) => [JSON.stringify([one.namespace, one.binding, one.subject, one.role]), one]),
    );
    return { items: [...items.values()] };
  };
}

function findWhoCan(
  { authorizer, registry, store }: PermissionDeps,
  question: QueryRequest,
): readonly Permission[] {
  const attributes = readAttributes(registry, question);
  // Permission to query one namespace does not cover cluster-scoped resources or other namespaces.
  const namespace = isPathAttributes(attributes) ? undefined : attributes.namespace;
  requirePermission(authorizer, question.user, {
    verb: 'list',
    group: musterGroup,
    resource: permissions.plural,
    ...(namespace === undefined ? {} : { namespace }),
  });
  const memberships = [...listGroupsByUser(store)].flatMap(([login, groups]) =>
    groups.map((group) => ({ login, group })),
  );
  const byGroup = Map.groupBy(memberships, ({ group }) => group);
  return [...authorizer.grantsFor(attributes)].flatMap((grant) =>
    grant.binding.subjects.map((subject) => ({
      ...describe(grant, subject),
      ...(subject.kind === 'Group'
        ? { logins: byGroup.get(subject.name)?.map(({ login }) => login) ?? [] }
        : {}),
    })),
  );
}

function readAttributes(registry: KindRegistry, { parameters, namespace: asked }: QueryRequest): Attributes {
  const verb = checkVerb(parameters.get('verb') ?? '');
  const path = parameters.get('path');
  if (path !== null) return { verb, path };
  const [word = '', subresource] = (parameters.get('resource') ?? '').split('/');
  const { group, resource, isNamespaced } = findResource(registry, word);
  const name = parameters.get('name') ?? undefined;
  // As in a real request, a Namespace counts as being in itself.
  const own = group === '' && resource === 'namespaces' ? name : undefined;
  const namespace = isNamespaced ? asked : own;
  return {
    verb,
    group,
    resource,
    ...(subresource === undefined ? {} : { subresource }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
  };
}

function findWhatCan(
  { authorizer, store }: PermissionDeps,
  { parameters, namespace }: QueryRequest,
): readonly Permission[] {
  const known = findUser(store, parameters.get('user') ?? '');
  const user = { ...known, groups: [...known.groups, ...parameters.getAll('group')] };
  return [...authorizer.grantsOf(user, namespace ?? anyNamespace)].flatMap((grant) => {
    const subject = grant.binding.subjects.find((one) => isSubject(one, user));
    return subject === undefined ? [] : [{ ...describe(grant, subject), rules: grant.rules }];
  });
}

function findUser(store: Store, name: string): User {
  const account = parseAccount(name);
  return account === undefined
    ? { name, groups: [...(listGroupsByUser(store).get(name) ?? []), authenticatedGroup] }
    : userOfAccount(account.namespace, account.name);
}

function describe({ binding, namespace }: Grant, { namespace: home, ...subject }: Subject): Permission {
  return {
    subject: home === '' ? subject : { ...subject, namespace: home },
    ...(namespace === undefined ? {} : { namespace }),
    binding: binding.name,
    role: binding.role,
  };
}
