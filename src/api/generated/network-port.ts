// generated from crds/network-port.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * One NIC of an instance on a network that spans the members. It reserves the NIC's addresses in the whole cluster, across stops and moves. Controllers create and delete it; users only read it.
 */
export interface NetworkPort {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkPortSpec;
  status?: NetworkPortStatus | undefined;
}
/**
 * Internal. What the instance requests.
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
   * The instance's other DNS names.
   *
   * @maxItems 16
   */
  dnsAliases?: string[] | undefined;
  /**
   * The NIC's device name in the instance's spec.
   */
  device: string;
  /**
   * The member that the instance is on.
   */
  member: string;
  /**
   * The NIC's MAC address.
   */
  hwaddr: string;
  /**
   * The requested IPv4 address, if any.
   */
  ipv4Address?: string | undefined;
  /**
   * The requested IPv6 address, if any.
   */
  ipv6Address?: string | undefined;
  /**
   * The subnets that are routed to the NIC, as granted by the network.
   *
   * @maxItems 32
   */
  routes?: string[] | undefined;
  /**
   * The NetworkACLs that the NIC lists.
   *
   * @maxItems 16
   */
  acls?: string[] | undefined;
  /**
   * Whether the network lets the NIC send from any address.
   */
  unfiltered?: boolean | undefined;
}
/**
 * The allocated addresses. While a new request cannot be met, the port keeps its previous addresses.
 */
export interface NetworkPortStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The allocated MAC address.
   */
  hwaddr?: string | undefined;
  /**
   * The allocated IPv4 address.
   */
  ipv4Address?: string | undefined;
  /**
   * The allocated IPv6 address.
   */
  ipv6Address?: string | undefined;
  /**
   * The allocated subnets; one that overlaps another port's is omitted.
   */
  routes?: string[] | undefined;
  /**
   * Allocated is True when the port has everything that it requests; otherwise the message gives the cause.
   */
  conditions?: Condition[] | undefined;
}
