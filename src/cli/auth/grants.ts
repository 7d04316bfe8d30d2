import type { Subject } from '../../api/access/permissions.ts';
import { clusterRoleBindings, roleBindings, roles, type RoleBinding } from '../../api/builtin.ts';
import { identities, instances } from '../../api/generated/resources.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { buildInstanceRules, findRole, describeScope, type Scope } from './predefined-roles.ts';
import { formatSubject, parseSubject } from './subjects.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getInstance } from '../instance/shared/instance-access.ts';
import { listIfAllowed } from '../instance/shared/require-existing.ts';
import { UsageError } from '../../base/usage-error.ts';
import { revokeIdentity } from './auth.ts';

interface ScopeFlags extends Scope {
  readonly clusterWide?: boolean;
}

const applying = { fieldManager: 'muster', isForced: true };

export async function grantRole(
  connection: ClusterConnection,
  who: string,
  word: string,
  flags: ScopeFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const subject = parseSubject(who);
  const scope = readScope(connection, flags);
  const roleRef = findRole(word, scope);
  const { namespace, instance } = scope;
  const place = {
    ...(namespace === undefined ? {} : { namespace }),
    // RBAC matches by name, so the instance owns the grant. It is then deleted with the instance, and does not pass to
    // a later one of that name.
    ...(instance === undefined ? {} : { ownerReferences: [await referTo(connection, instance)] }),
  };
  if (instance !== undefined) {
    const role = {
      apiVersion: roles.apiVersion,
      kind: roles.kind,
      metadata: { ...place, name: roleRef.name },
    };
    await clusterApi.apply(roles, { ...role, rules: buildInstanceRules(word, instance) }, applying, signal);
  }
  const resource = namespace === undefined ? clusterRoleBindings : roleBindings;
  const { apiVersion, kind } = resource;
  const metadata = { ...place, name: nameBinding(roleRef, subject) };
  await clusterApi.apply(
    resource,
    { apiVersion, kind, metadata, roleRef, subjects: [subject] },
    applying,
    signal,
  );
  console.error(`${who} is now ${word} of ${describeScope(scope)}.`);
  if (subject.kind !== 'User') return;
  const logins = await listIfAllowed(connection, identities, '');
  if (logins?.some((login) => login.metadata.name === subject.name) === false)
    console.error(`No login has that name; for a group, write group:${subject.name}.`);
}

function revokeLogin(connection: ClusterConnection, who: string, flags: ScopeFlags): Promise<void> {
  if ((flags.namespace ?? flags.instance ?? flags.clusterWide) === undefined)
    return revokeIdentity(connection, who);
  throw new UsageError(
    `specify the role to revoke from ${who}; without a role and a scope, the login itself is revoked`,
  );
}

/** With a role, removes the subject from every binding of it in the scope, also those of other tools. Otherwise revokes the login. */
export async function revoke(
  connection: ClusterConnection,
  who: string,
  word: string | undefined,
  flags: ScopeFlags,
): Promise<void> {
  if (word === undefined) {
    return revokeLogin(connection, who, flags);
  }
  const { clusterApi, signal } = connection;
  const scope = readScope(connection, flags);
  const named = formatSubject(parseSubject(who));
  const role = findRole(word, scope);
  const { namespace } = scope;
  const resource = namespace === undefined ? clusterRoleBindings : roleBindings;
  const { items } = await clusterApi.list(resource, namespace === undefined ? {} : { namespace }, signal);
  const isOther = (subject: Subject): boolean => formatSubject(subject) !== named;
  const giving = items.filter(
    ({ roleRef, subjects = [] }) =>
      roleRef.kind === role.kind && roleRef.name === role.name && !subjects.every(isOther),
  );
  if (giving.length === 0)
    throw new UsageError(
      `no binding makes ${who} ${word} of ${describeScope(scope)}; "muster auth what-can ${who}" lists its bindings`,
    );
  for (const binding of giving) {
    const { metadata } = binding;
    const subjects = binding.subjects?.filter(isOther) ?? [];
    if (subjects.length > 0) await clusterApi.update(resource, { ...binding, subjects }, signal);
    else
      await clusterApi.delete(
        resource,
        metadata,
        { resourceVersion: metadata.resourceVersion ?? '' },
        signal,
      );
  }
  console.error(`${who} is no longer ${word} of ${describeScope(scope)}.`);
}

/** The scope must be explicit, not the kubeconfig's default: a grant in the wrong namespace would be noticed late. */
function readScope({ namespace }: ClusterConnection, flags: ScopeFlags): Scope {
  const isWithin = (flags.namespace ?? flags.instance) !== undefined;
  if (isWithin === (flags.clusterWide === true))
    throw new UsageError('specify a scope: --namespace (optionally with --instance) or --cluster-wide');
  return isWithin ? { namespace, instance: flags.instance } : {};
}

async function referTo(connection: ClusterConnection, name: string) {
  const { uid = '' } = (await getInstance(connection, name)).metadata;
  return { apiVersion: instances.apiVersion, kind: instances.kind, name, uid };
}

/** Returns a stable name for a grant. User names may contain any character, but object names may not. */
function nameBinding(role: RoleBinding['roleRef'], subject: Subject): string {
  const text = formatSubject(subject);
  const hash = sha256Hex(`${role.kind}/${role.name}/${text}`);
  return `${role.name}:${text.replace(/[^\w@.:-]/g, '-').slice(0, 64)}-${hash.slice(0, 10)}`;
}
