// generated from crds/network-port.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * One card of an instance on a network that spans the members. It holds the card's addresses, which nobody else in the cluster has, through stops and moves. Controllers make and remove it; people only read it.
 */
export interface NetworkPort {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkPortSpec;
  status?: NetworkPortStatus | undefined;
}
/**
 * What the instance asks for.
 */
export interface NetworkPortSpec {
  /**
   * The name of the Network.
   */
  network: string;
  /**
   * The name of the Instance.
   */
  instance: string;
  /**
   * The name of the card among its devices.
   */
  device: string;
  /**
   * The member that the instance is on.
   */
  member: string;
  /**
   * The card's MAC address.
   */
  hwaddr: string;
  /**
   * The IPv4 address that it wants, if a certain one.
   */
  ipv4Address?: string | undefined;
  /**
   * The IPv6 address that it wants, if a certain one.
   */
  ipv6Address?: string | undefined;
  /**
   * The subnets behind it that the network grants.
   *
   * @maxItems 32
   */
  routes?: string[] | undefined;
  /**
   * The NetworkACLs that the card names.
   *
   * @maxItems 16
   */
  acls?: string[] | undefined;
  /**
   * Whether the network lets it send with any address.
   */
  unfiltered?: boolean | undefined;
}
/**
 * What it has got. While a new wish cannot be met, it keeps what it had.
 */
export interface NetworkPortStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The MAC address that it holds.
   */
  hwaddr?: string | undefined;
  /**
   * The IPv4 address that it holds.
   */
  ipv4Address?: string | undefined;
  /**
   * The IPv6 address that it holds.
   */
  ipv6Address?: string | undefined;
  /**
   * The subnets that it holds; one that overlaps another port's is left out.
   */
  routes?: string[] | undefined;
  /**
   * Allocated is True when it has all that it asks for, and else says what is in the way.
   */
  conditions?: Condition[] | undefined;
}
