// generated from crds/cluster-link.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A trust relationship with another cluster. One side issues a token and the other uses it, or both have a pre-shared key; each then authenticates the other by a key that is used only for this link. Deleting the link revokes it.
 */
export interface ClusterLink {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ClusterLinkSpec;
  status?: ClusterLinkStatus | undefined;
}
/**
 * The desired link.
 */
export interface ClusterLinkSpec {
  /**
   * bidirectional: each side may log in to the other. unidirectional: this cluster may log in to the other, but not the reverse. inbound: the other end of a unidirectional link, which issues the token. public: this cluster trusts the other's CA and uses only its public resources. Default bidirectional.
   */
  type?: ('bidirectional' | 'unidirectional' | 'inbound' | 'public') | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * Addresses of the other cluster, each host:port. Required for the type public, and on at least one side of a link with a pre-shared key. Otherwise set them only if the addresses that the other cluster advertises are unreachable, for example behind NAT; only these are then used.
   *
   * @minItems 1
   * @maxItems 100
   */
  addresses?: string[] | undefined;
  /**
   * For the type public: the SHA-256 of the other cluster's CA certificate, in hex. Set it to confirm the value in status.fingerprint. Later CAs are fetched from the other cluster.
   */
  fingerprint?: string | undefined;
  /**
   * The name of a Secret in namespace muster-system whose key "token" contains the token that the other cluster issued for this link. Omit it on the issuing side. The Secret may be deleted once the link is active.
   */
  tokenSecret?: string | undefined;
  /**
   * The name of a Secret in namespace muster-system whose entry "key" contains a random key of 32 to 1024 characters. Two clusters whose links have the same key become linked without a token; at least one needs addresses. A key serves one link, once; the Ready condition reports a missing, weak or used key. Setting it requires permission to read that Secret.
   */
  preSharedKeySecret?: string | undefined;
  /**
   * How long the token is valid after the link is created: a number and one of the units S, M, H, d and w. Default 15d.
   */
  tokenExpiry?: string | undefined;
  /**
   * The RBAC groups that the other cluster belongs to in this cluster. Default none, which gives it no permissions. Listing a group requires permission to impersonate it. Not for type unidirectional or public.
   *
   * @maxItems 64
   */
  groups?: string[] | undefined;
  /**
   * Allows live moves of virtual machines over this link, if the other side allows them too. The other cluster then sees their memory, and a local QEMU reads data from that cluster. Default false.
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
 * Lets this cluster power off every member of the other cluster when it stops responding, using FenceDevices with spec.remote. It then promotes the standby namespaces whose leaders name this cluster as their heir (failover target).
 */
export interface ClusterLinkFailover {
  /**
   * How long all members of the other cluster must be unreachable.
   */
  afterSeconds: number;
  /**
   * Failover does not begin while any replica that would start is older than this. Default 86400 (one day).
   */
  maxAgeSeconds?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface ClusterLinkStatus {
  /**
   * The metadata.generation that this status describes. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The effective type, also if the spec sets none.
   */
  type?: string | undefined;
  /**
   * While the link is pending: the Secret in namespace muster-system whose key "token" must be given to the other cluster.
   */
  tokenSecret?: string | undefined;
  /**
   * Active members out of all members, as in 2/3.
   */
  activeMembers?: string | undefined;
  /**
   * pending: the token or key has not been used, or the fingerprint is not confirmed. active: both sides have authenticated each other.
   */
  identityStatus?: ('pending' | 'active') | undefined;
  /**
   * The current addresses of the other cluster's members, each host:port. LXD: volatile.addresses.
   */
  addresses?: string[] | undefined;
  /**
   * The SHA-256 in hex of the other cluster's key for this link; for the type public, of its CA.
   */
  fingerprint?: string | undefined;
  estate?: ClusterLinkStatusEstate | undefined;
  /**
   * The last response of each member of the other cluster.
   */
  members?: ClusterLinkStatusMember[] | undefined;
  /**
   * Ready is True while at least one remote member is Active. FailoverArmed is True while all requirements of spec.failover are met.
   */
  conditions?: Condition[] | undefined;
}
/**
 * What this cluster may take over in a failover, as last reported by the other cluster. Absent if there is nothing.
 */
export interface ClusterLinkStatusEstate {
  /**
   * The leader namespaces in the other cluster that name this cluster as their heir.
   */
  namespaces: string[];
  /**
   * All members of the other cluster; each must be powered off before a failover.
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
   * The address that was probed, host:port.
   */
  address: string;
  /**
   * Active: it responds and trusts this cluster. Unauthenticated: it responds, but does not trust this cluster. Unreachable: it does not respond.
   */
  state: 'Active' | 'Unauthenticated' | 'Unreachable';
  /**
   * What went wrong, in one sentence.
   */
  message?: string | undefined;
}
