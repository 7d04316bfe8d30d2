// generated from crds/network-address-set.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A named list of addresses for the rules of NetworkACLs in the same namespace.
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
   * A free-form description.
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
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * Ready is False while an entry is not a valid address; the set is then treated as missing.
   */
  conditions?: Condition[] | undefined;
}
