import { namespaces } from '../../api/builtin.ts';
import { findShutdown } from '../../api/cluster/shutdown.ts';
import { isWitness } from '../../api/cluster/witness.ts';
import { findCondition } from '../../api/conditions.ts';
import { clusterLinks, members, clusters } from '../../api/generated/resources.ts';
import {
  failoverCondition,
  fencingReason,
  findFailoverTarget,
  isStandbyOf,
  emptyFailoverScope,
  type FailoverScope,
} from '../../api/link/failover.ts';
import { replicaModeLabel } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';

type Reader = Pick<ClusterReader, 'get' | 'list'>;

/**
 * On the primary cluster: returns the namespaces that the linked cluster may take over, and the members it must fence
 * first.
 */
export async function reportFailoverScope(
  api: Reader,
  link: string,
  signal: AbortSignal,
): Promise<FailoverScope> {
  const names = await listNamespaces(api, (one) => findFailoverTarget(one) === link, signal);
  if (names.length === 0) return emptyFailoverScope;
  // The outage that follows a shutdown is planned.
  if (findShutdown(await api.get(clusters, { name: clusterName }, signal)) !== undefined)
    return emptyFailoverScope;
  // List the members after the namespaces. A member that joins later, and so is missed here, already sees the failover target
  // and asks it before starting an instance.
  const { items } = await api.list(members, {}, signal);
  // The same holds for a witness that loses its role, so an empty witness needs no fence device.
  const joined = items.filter(
    ({ spec, status }) =>
      status?.id !== undefined &&
      (!isWitness({ spec }) || status.instanceCount !== 0 || status.strays !== undefined),
  );
  return { namespaces: names, members: joined.map(({ metadata }) => metadata.name) };
}

/** On the failover target: returns the namespaces it has not taken over, and the members it would fence before it does. */
export async function reportStartableNamespaces(
  api: Reader,
  link: string,
  signal: AbortSignal,
): Promise<FailoverScope> {
  // Read the link before the namespaces, so that a concurrent failover is safe: its fencing either comes later and stops
  // whatever was started, or is over and has already promoted the namespaces.
  const { status } = (await api.get(clusterLinks, { name: link }, signal)) ?? {};
  if (findCondition(status, failoverCondition)?.reason === fencingReason) return emptyFailoverScope;
  const { namespaces: left, members: known } = status?.estate ?? emptyFailoverScope;
  const standing = await listNamespaces(api, (one) => isStandbyOf(link, one), signal);
  return { namespaces: left.filter((name) => standing.includes(name)), members: known };
}

async function listNamespaces(
  api: Reader,
  isMeant: (namespace: KubernetesObject) => boolean,
  signal: AbortSignal,
): Promise<string[]> {
  const { items } = await api.list(namespaces, { labelSelector: replicaModeLabel }, signal);
  return items.filter(isMeant).map(({ metadata }) => metadata.name);
}
