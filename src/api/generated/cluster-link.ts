// generated from crds/cluster-link.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Trust between this cluster and another one. One side issues a token, the other takes it; then each knows the other by a key that serves this link alone. Deleting it revokes it.
 */
export interface ClusterLink {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ClusterLinkSpec;
  status?: ClusterLinkStatus | undefined;
}
/**
 * The trust that you want.
 */
export interface ClusterLinkSpec {
  /**
   * bidirectional: each side may log in to the other. unidirectional: we may log in there, they may not here. inbound: the other end of that, which issues the token. public: we know their authority and use what they offer to everybody. Default bidirectional.
   */
  type?: ('bidirectional' | 'unidirectional' | 'inbound' | 'public') | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * Where to reach the other cluster, each host:port. Needed for the type public. Otherwise only where the addresses that the other cluster tells are of no use here, as behind NAT: then these alone count.
   *
   * @minItems 1
   * @maxItems 100
   */
  addresses?: string[] | undefined;
  /**
   * For the type public: the SHA-256 of the certificate of the other cluster's authority, in hex. Writing it here confirms what status.fingerprint shows. Later authorities are learnt from the other cluster.
   */
  fingerprint?: string | undefined;
  /**
   * The name of a Secret in namespace muster-system with the key "token": the token that the other cluster issued for this link. Left out on the side that issues it. It may go once the link is active.
   */
  tokenSecret?: string | undefined;
  /**
   * How long after the making of the link its token is good: a number and one of the units S, M, H, d and w. Default 15d.
   */
  tokenExpiry?: string | undefined;
  /**
   * The groups, as RBAC bindings name them, that the other cluster belongs to here. None by default, so it may do nothing. Only who may impersonate a group may name it. Not for type unidirectional or public.
   *
   * @maxItems 64
   */
  groups?: string[] | undefined;
  /**
   * Lets virtual machines move live over this link, if the other side says so too. The other cluster then sees their memory, and a QEMU here reads what that cluster sends. Default false.
   */
  liveMoves?: boolean | undefined;
  failover?: ClusterLinkFailover | undefined;
  /**
   * Free-form keys for your own use; each starts with "user.".
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
}
/**
 * Lets this cluster switch off every member of the other one when that has fallen silent, by FenceDevices with spec.remote, and then promote the standby namespaces whose leader there names it as the heir.
 */
export interface ClusterLinkFailover {
  /**
   * For how long no member of the other cluster has to answer.
   */
  afterSeconds: number;
  /**
   * Nothing is switched off while a replica that would start is older. Default 86400, a day.
   */
  maxAgeSeconds?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface ClusterLinkStatus {
  /**
   * The type that counts, also where spec names none.
   */
  type?: string | undefined;
  /**
   * While the link waits for the other cluster: the Secret in namespace muster-system whose key "token" is to be given to it.
   */
  tokenSecret?: string | undefined;
  /**
   * How many of the members are Active, of how many, as in 2/3.
   */
  activeMembers?: string | undefined;
  /**
   * pending: the token is not used yet, or the fingerprint not confirmed. active: both sides know each other.
   */
  identityStatus?: ('pending' | 'active') | undefined;
  /**
   * Where the other cluster's members are reached now, each host:port. LXD: volatile.addresses.
   */
  addresses?: string[] | undefined;
  /**
   * The SHA-256 in hex of the other cluster's key for this link; for the type public, of its authority.
   */
  fingerprint?: string | undefined;
  estate?: ClusterLinkStatusEstate | undefined;
  /**
   * What each member of the other cluster answered when last asked.
   */
  members?: ClusterLinkStatusMember[] | undefined;
  /**
   * Ready is True while at least one remote member is Active, and FailoverArmed while spec.failover has all that it needs. Each condition has one owner and says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * What the other cluster has last said that this one may take over. Absent when that is nothing.
 */
export interface ClusterLinkStatusEstate {
  /**
   * Those that are the leader there, and name this cluster as their heir.
   */
  namespaces: string[];
  /**
   * All its members, each of which has to be switched off for that.
   */
  members: string[];
}
/**
 * One remote member.
 */
export interface ClusterLinkStatusMember {
  /**
   * Its name in the other cluster.
   */
  name?: string | undefined;
  /**
   * Where it was asked, host:port.
   */
  address: string;
  /**
   * Active: it answers and trusts us. Unauthenticated: it answers and does not trust us. Unreachable: no answer.
   */
  state: 'Active' | 'Unauthenticated' | 'Unreachable';
  /**
   * What went wrong, in one sentence.
   */
  message?: string | undefined;
}
