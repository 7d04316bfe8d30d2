import { namespaces } from '../../api/builtin.ts';
import { findCondition } from '../../api/conditions.ts';
import { clusterLinks, members } from '../../api/generated/resources.ts';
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
import type { ClusterReader } from '../../runtime/cluster-api.ts';

type Reader = Pick<ClusterReader, 'get' | 'list'>;

/** As the leader: what the other cluster may take over, and whom it has to switch off for that. */
export async function reportEstate(api: Reader, link: string, signal: AbortSignal): Promise<Estate> {
  const names = await listNamespaces(api, (one) => findHeir(one) === link, signal);
  if (names.length === 0) return noEstate;
  // Read second: a member that is missing here has joined when there was an heir already, and so asks it before any start.
  const { items } = await api.list(members, {}, signal);
  const joined = items.filter(({ status }) => status?.id !== undefined);
  return { namespaces: names, members: joined.map(({ metadata }) => metadata.name) };
}

/** As the heir: what it has not taken over, and the members that it would switch off before it does. */
export async function reportStarts(api: Reader, link: string, signal: AbortSignal): Promise<Estate> {
  // Read first: a fencing that this misses is either still to come, and ends what is started, or has made its promotions.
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
