import { randomBytes } from 'node:crypto';
import { ignoreReasons, isApiError } from '../api/api-error.ts';
import { roleBindings } from '../api/builtin.ts';
import type { Identity } from '../api/generated/identity.ts';
import { identities } from '../api/generated/resources.ts';
import { mastersGroup } from '../api/names.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { ClusterApi } from './cluster-api.ts';

// A client that LXD would trust is an Identity. An unrestricted one is in system:masters, and a restricted one has a
// RoleBinding in each of its projects. The API server refuses whatever the writer may not grant.

interface Writer {
  readonly clusterApi: ClusterApi;
  readonly signal: AbortSignal;
}

export interface TrustedClient {
  readonly name: string;
  readonly isRestricted: boolean;
  readonly projects: readonly string[];
}

/** Marks an Identity that exists only for one client of LXD's API, and its RoleBindings. */
export const lxdClientLabel = 'muster.dev/lxd-client';

const rbacGroup = 'rbac.authorization.k8s.io';
const labels = { [lxdClientLabel]: 'true' };
const bindingPrefix = 'lxd-client:';

/** Creates nothing if one of the projects cannot be granted. */
export async function addTrustedClient(
  writer: Writer,
  { name, isRestricted, projects }: TrustedClient,
  credential: Pick<Identity['spec'], 'certificates' | 'trustToken'>,
): Promise<Identity> {
  const { clusterApi, signal } = writer;
  const { apiVersion, kind } = identities;
  const spec = { ...credential, groups: isRestricted ? [] : [mastersGroup] };
  const create = (userName: string): Promise<Identity> =>
    clusterApi.create(identities, { apiVersion, kind, metadata: { name: userName, labels }, spec }, signal);
  // The name is sanitized, because LXD's client names are free text. They need not be unique either.
  const wanted = `lxd-${name
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .slice(0, 40)}`.replace(/-+$/, '');
  const identity =
    (await create(wanted).catch(ignoreReasons('AlreadyExists'))) ??
    (await create(`${wanted}-${randomBytes(3).toString('hex')}`));
  try {
    await bindProjects(writer, identity, projects);
  } catch (error) {
    await removeTrustedClient(writer, identity).catch(() => undefined);
    throw error;
  }
  return identity;
}

/** Deletes the bindings first: the garbage collector would, but perhaps after a new client has taken the name. */
export async function removeTrustedClient(writer: Writer, identity: Identity): Promise<void> {
  const { name, uid = '' } = identity.metadata;
  await unbindProjects(writer, identity, (await listProjects(writer)).get(name) ?? []);
  await writer.clusterApi.delete(identities, { name }, { uid }, writer.signal);
}

export async function bindProjects(
  { clusterApi, signal }: Writer,
  { metadata: { name, uid = '' } }: Identity,
  projects: readonly string[],
): Promise<void> {
  const ownerReferences = [{ apiVersion: identities.apiVersion, kind: identities.kind, name, uid }];
  for (const namespace of projects) {
    await clusterApi.apply(
      roleBindings,
      {
        apiVersion: roleBindings.apiVersion,
        kind: roleBindings.kind,
        metadata: { name: bindingPrefix + name, namespace, labels, ownerReferences },
        roleRef: { apiGroup: rbacGroup, kind: 'ClusterRole', name: 'edit' },
        subjects: [{ apiGroup: rbacGroup, kind: 'User', name }],
      },
      { fieldManager: 'lxd-api', isForced: true },
      signal,
    );
  }
}

export async function unbindProjects(
  { clusterApi, signal }: Writer,
  { metadata: { name } }: Identity,
  projects: readonly string[],
): Promise<void> {
  for (const namespace of projects)
    await clusterApi.delete(roleBindings, { namespace, name: bindingPrefix + name }, {}, signal);
}

/** Returns the projects by the name of their Identity. Empty if the reader may not list all RoleBindings. */
export async function listProjects({
  clusterApi,
  signal,
}: Writer): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = await clusterApi
    .list(roleBindings, { labelSelector: lxdClientLabel }, signal)
    .catch(ignoreReasons('Forbidden'));
  const byName = Map.groupBy(found?.items ?? [], ({ metadata }) => metadata.name.slice(bindingPrefix.length));
  return new Map(
    [...byName].map(([name, own]) => [name, own.map(({ metadata }) => metadata.namespace ?? '')]),
  );
}

/** Replaces the token with the certificate in one conditional write, so that only one of two clients succeeds. */
export async function redeemTrustToken(
  { clusterApi, signal }: Writer,
  { secret, certificate }: { readonly secret: string; readonly certificate: string },
  nowMs: number,
): Promise<boolean> {
  const sha256 = sha256Hex(secret);
  const { items } = await clusterApi.list(identities, {}, signal);
  const identity = items.find(({ spec }) => spec.trustToken?.sha256 === sha256);
  const { trustToken, certificates = [] } = identity?.spec ?? {};
  if (identity === undefined || trustToken === undefined || !(Date.parse(trustToken.expiresAt) > nowMs))
    return false;
  const { name, resourceVersion } = identity.metadata;
  const spec = { trustToken: null, certificates: [...certificates, { name: trustToken.name, certificate }] };
  try {
    await clusterApi.mergePatch(identities, { name }, { metadata: { resourceVersion }, spec }, {}, signal);
    return true;
  } catch (error) {
    if (isApiError(error, 'Conflict', 'NotFound')) return false;
    throw error;
  }
}
