import { asObject } from '../../base/json-object.ts';
import type { ClusterLink } from '../generated/cluster-link.ts';
import type { KubernetesObject } from '../meta.ts';
import { readReplicaState } from './replica.ts';

/** On a leader Namespace: the one ClusterLink whose cluster may take it over by itself. */
export const heirAnnotation = 'muster.dev/replica-heir';

/** Of a ClusterLink with `spec.failover`. */
export const failoverCondition = 'FailoverArmed';
/** Written before any host is switched off. A promotion follows only while it has stood ever since. */
export const fencingReason = 'Fencing';

/** Where a member of the leader asks its heir, as the link. The answer is an `Estate`: what may be started, and on whom. */
export const startsPath = '/muster/v1/link/starts';

/** Namespaces, and all the members that may run their instances. */
export type Estate = NonNullable<NonNullable<ClusterLink['status']>['estate']>;

export const noEstate: Estate = { namespaces: [], members: [] };
export const mostLinkedMembers = 100;
const mostNamespaces = 200;

export function findHeir(namespace: Pick<KubernetesObject, 'metadata'> | undefined): string | undefined {
  const isLeader = readReplicaState(namespace).mode === 'leader';
  return isLeader ? namespace?.metadata.annotations?.[heirAnnotation] : undefined;
}

export function isStandbyOf(
  link: string,
  namespace: Pick<KubernetesObject, 'metadata'> | undefined,
): boolean {
  const { mode, cluster } = readReplicaState(namespace);
  return mode === 'standby' && cluster === link;
}

/** What another cluster has said. A list is never cut short: a member that is left out would not be switched off. */
export function readEstate(said: unknown): Estate {
  const { namespaces, members } = asObject(said);
  return isNameList(namespaces, mostNamespaces) && isNameList(members, mostLinkedMembers)
    ? { namespaces, members }
    : noEstate;
}

function isNameList(value: unknown, most: number): value is string[] {
  const isName = (name: unknown): boolean => typeof name === 'string' && /^[\w.-]{1,253}$/.test(name);
  return Array.isArray(value) && value.length <= most && value.every(isName);
}
