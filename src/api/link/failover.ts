import { asObject } from '../../base/json-object.ts';
import type { ClusterLink } from '../generated/cluster-link.ts';
import type { KubernetesObject } from '../meta.ts';
import { readReplicaState } from './replica.ts';

/** An annotation on a Namespace in leader mode: the ClusterLink of the one cluster that may take it over automatically. */
export const failoverTargetAnnotation = 'muster.dev/replica-heir';

/** The condition of a ClusterLink that has `spec.failover`. */
export const failoverCondition = 'FailoverArmed';
/** Written before any host is powered off. A promotion follows only if the condition has kept this reason ever since. */
export const fencingReason = 'Fencing';

/**
 * The endpoint at which a member of the primary cluster asks its failover target, over the link, which instances it may
 * start. The response is an `FailoverScope`: the namespaces whose instances may be started, and on which members.
 */
export const startPermissionPath = '/muster/v1/link/starts';

/** Namespaces, and all the members that may run their instances. */
export type FailoverScope = NonNullable<NonNullable<ClusterLink['status']>['estate']>;

export const emptyFailoverScope: FailoverScope = { namespaces: [], members: [] };
export const maxLinkedMembers = 100;
const maxNamespaces = 200;

export function findFailoverTarget(
  namespace: Pick<KubernetesObject, 'metadata'> | undefined,
): string | undefined {
  const isLeader = readReplicaState(namespace).mode === 'leader';
  return isLeader ? namespace?.metadata.annotations?.[failoverTargetAnnotation] : undefined;
}

export function isStandbyOf(
  link: string,
  namespace: Pick<KubernetesObject, 'metadata'> | undefined,
): boolean {
  const { mode, cluster } = readReplicaState(namespace);
  return mode === 'standby' && cluster === link;
}

/**
 * Validates an estate from another cluster. An oversized list is rejected, not truncated, or an omitted member would not be
 * fenced.
 */
export function parseFailoverScope(said: unknown): FailoverScope {
  const { namespaces, members } = asObject(said);
  return isNameList(namespaces, maxNamespaces) && isNameList(members, maxLinkedMembers)
    ? { namespaces, members }
    : emptyFailoverScope;
}

function isNameList(value: unknown, max: number): value is string[] {
  const isName = (name: unknown): boolean => typeof name === 'string' && /^[\w.-]{1,253}$/.test(name);
  return Array.isArray(value) && value.length <= max && value.every(isName);
}
