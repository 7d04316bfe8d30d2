import { ignoreReasons } from '../../../api/api-error.ts';
import { namespaces } from '../../../api/builtin.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { Condition, KubernetesObject } from '../../../api/meta.ts';
import { readyCondition } from '../../../api/report-condition.ts';
import type { Resource } from '../../../api/resource.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';

/** Names that the user typed, with the kind that they should have: `['profile', profiles, ['web']]`. */
export type NamesOfKind = readonly [
  what: string,
  resource: Resource<KubernetesObject>,
  names: readonly string[],
];

const remoteHint = 'for a remote image, write images:debian/13 or docker:nginx';

/**
 * Throws for a name that does not exist. The API allows that, because one apply creates many objects, but a typed name
 * should exist.
 */
export async function requireExisting(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  namespace: string,
  wanted: readonly NamesOfKind[],
): Promise<void> {
  for (const [what, resource, names] of wanted.filter(([, , some]) => some.length > 0)) {
    const found = await listIfAllowed(connection, resource, namespace);
    const known = found?.map(({ metadata }) => metadata.name);
    const doomed = found?.find(
      ({ metadata }) => metadata.deletionTimestamp !== undefined && names.includes(metadata.name),
    );
    if (doomed !== undefined) throw new UsageError(`${what} "${doomed.metadata.name}" is being deleted`);
    const missing = names.find((name) => known?.includes(name) === false);
    if (missing === undefined) {
      const named = found?.filter(({ metadata }) => names.includes(metadata.name)) ?? [];
      for (const trouble of named.flatMap((one) => describeNotReadyAnywhere(what, one)))
        console.error(trouble);
      continue;
    }
    const where = resource.namespaced ? ` in namespace ${namespace}` : '';
    const hint = what === 'image' && !missing.includes(':') ? `; ${remoteHint}` : '';
    throw new UsageError(
      `${what} "${missing}" does not exist${where}; available: ${enumerate(known)}${hint}`,
    );
  }
}

interface HasParts {
  readonly status?: {
    readonly conditions?: Condition[];
    readonly members?: readonly { readonly state?: string }[];
  };
}

/** Explains why an object is not ready on any member, which the instance's status omits. Empty if some member has it. */
export function describeNotReadyAnywhere(what: string, object: KubernetesObject): readonly string[] {
  const { status } = object as HasParts; // pools, networks and images have this status; other kinds lack these fields
  const ready = findCondition(status, readyCondition);
  const isSomewhere = status?.members?.some(({ state }) => state === 'Created' || state === 'Ready') === true;
  if (ready?.status !== 'False' || isSomewhere) return [];
  return [`${what} "${object.metadata.name}" is not ready: ${ready.message}`];
}

/** In `lxc launch`, -n names the network, so the error for a missing namespace points to --network. */
export async function requireNamespace(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  namespace: string,
): Promise<void> {
  const found = await listIfAllowed(connection, namespaces, '');
  const known = found?.map(({ metadata }) => metadata.name);
  if (known?.includes(namespace) !== false) return;
  throw new UsageError(
    `namespace "${namespace}" does not exist; available: ${enumerate(known)}; to choose a network, use --network`,
  );
}

/** Returns undefined if the user may not list them. The instance's status then reports what is missing. */
export async function listIfAllowed<T extends KubernetesObject>(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  resource: Resource<T>,
  namespace: string,
): Promise<readonly T[] | undefined> {
  const scope = resource.namespaced ? { namespace } : {};
  return (await clusterApi.list(resource, scope, signal).catch(ignoreReasons('Forbidden')))?.items;
}

function enumerate(names: readonly string[] = []): string {
  return names.join(', ') || 'none';
}
