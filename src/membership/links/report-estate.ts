import { namespaces } from '../../api/builtin.ts';
import { findShutdown } from '../../api/cluster/shutdown.ts';
import { findCondition } from '../../api/conditions.ts';
import { clusterLinks, members, clusters } from '../../api/generated/resources.ts';
import {
  failoverCondition,
  fencingReason,
  findHeir,
  isStandbyOf,
  noEstate,
  type Estate,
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
export async function reportEstate(api: Reader, link: string, signal: AbortSignal): Promise<Estate> {
  const names = await listNamespaces(api, (one) => findHeir(one) === link, signal);
  if (names.length === 0) return noEstate;
  // The outage that follows a shutdown is planned.
  if (findShutdown(await api.get(clusters, { name: clusterName }, signal)) !== undefined) return noEstate;
  // List the members after the namespaces. A member that joins later, and so is missed here, already sees the failover target
  // and asks it before starting an instance.
  const { items } = await api.list(members, {}, signal);
  const joined = items.filter(({ status }) => status?.id !== undefined);
  return { namespaces: names, members: joined.map(({ metadata }) => metadata.name) };
}

/** On the failover target: returns the namespaces it has not taken over, and the members it would fence before it does. */
export async function reportStarts(api: Reader, link: string, signal: AbortSignal): Promise<Estate> {
  // Read the link before the namespaces, so that a concurrent failover is safe: its fencing either comes later and stops
  // whatever was started, or is over and has already promoted the namespaces.
  const { status } = (await api.get(clusterLinks, { name: link }, signal)) ?? {};
  if (findCondition(status, failoverCondition)?.reason === fencingReason) return noEstate;
  const { namespaces: left, members: known } = status?.estate ?? noEstate;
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
