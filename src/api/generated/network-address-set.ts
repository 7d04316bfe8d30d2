// generated from crds/network-address-set.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A list of addresses that rules of the NetworkACLs of its namespace refer to by name.
 */
export interface NetworkAddressSet {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkAddressSetSpec;
  status?: NetworkAddressSetStatus | undefined;
}
/**
 * The addresses.
 */
export interface NetworkAddressSetSpec {
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * IPv4 and IPv6 may be mixed. An empty set matches nothing.
   *
   * @maxItems 10000
   */
  addresses?: string[] | undefined;
}
/**
 * What the controllers report.
 */
export interface NetworkAddressSetStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Ready is False while an entry is no address; the set then counts as missing.
   */
  conditions?: Condition[] | undefined;
}
