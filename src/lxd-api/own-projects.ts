import { ignoreReasons } from '../api/api-error.ts';
import { namespaces, type Namespace } from '../api/builtin.ts';
import type { Network } from '../api/generated/network.ts';
import type { StoragePool } from '../api/generated/storage-pool.ts';
import { defaultNamespace } from '../api/names.ts';
import { admitsNamespace } from '../api/network/network.ts';
import type { Call } from './call.ts';
import { isQueryFlagSet, listPossibleProjects } from './collection.ts';
import { findObject } from './objects.ts';
import { LxdError } from './reply.ts';
import type { RestrictionSpec } from '../api/generated/restriction.ts';

/** The API does not list a tenant's namespaces, so this reads those in which the caller has a RoleBinding. */
export async function findOwnNamespaces(call: Call): Promise<readonly Namespace[]> {
  const found = [];
  for (const name of listPossibleProjects(call))
    found.push(await findObject(call, namespaces, name).catch(ignoreReasons('Forbidden')));
  return found.filter((one) => one !== undefined);
}

/** Lists networks for a caller who may not read them. The objects are complete, so only their public fields may be shown. */
export async function listUsableNetworks(call: Call): Promise<readonly Network[]> {
  const projects = await readAskedProjects(call);
  return call.server
    .listNetworks()
    .filter((network) =>
      projects.some(({ name, allowed }) => admitsNamespace(network, name) && allowsNetwork(allowed, network)),
    );
}

/** As in LXD, hide the networks that the project may not use, even from an administrator, and the networks for p2p NICs. */
export function allowsNetwork(allowed: RestrictionSpec | undefined, { metadata, spec }: Network): boolean {
  return (
    spec.type !== 'p2p' &&
    allowed?.devices?.includes('nic') !== false &&
    allowed?.networks?.includes(metadata.name) !== false
  );
}

/** Lists pools for a caller who may not read them. The objects are complete, so only their public fields may be shown. */
export async function listUsablePools(call: Call): Promise<readonly StoragePool[]> {
  const projects = await readAskedProjects(call);
  return call.server
    .listPools()
    .filter(({ metadata }) =>
      projects.some(({ allowed }) => allowed?.pools?.includes(metadata.name) ?? true),
    );
}

/** Returns the projects that a tenant's request covers. For the default project, if it is not the tenant's: all that are. */
async function readAskedProjects(call: Call) {
  const own = (await findOwnNamespaces(call)).map(({ metadata }) => metadata.name);
  const isOwn = own.includes(call.namespace);
  const isForAll = isQueryFlagSet(call, 'all-projects') || (!isOwn && call.namespace === defaultNamespace);
  if (isForAll ? own.length === 0 : !isOwn)
    throw new LxdError(403, `User does not have permission for project "${call.namespace}"`);
  const names = isForAll ? own : [call.namespace];
  return names.map((name) => ({ name, allowed: call.server.findRestriction(name) }));
}
