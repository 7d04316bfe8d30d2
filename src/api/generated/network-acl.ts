// generated from crds/network-acl.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { DisruptionBudgetSelector } from './disruption-budget.ts';

/**
 * Controls ingress to and egress from instances in its namespace. It applies to the instances that it selects, and to the NICs that list it. An ACL in muster-system or default applies to all NICs on the Networks that list it; a connection must pass those first, and then the namespace's ACLs.
 */
export interface NetworkACL {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkACLSpec;
  status?: NetworkACLStatus | undefined;
}
/**
 * The instances that it applies to, and its rules.
 */
export interface NetworkACLSpec {
  /**
   * A free-form description.
   */
  description?: string | undefined;
  instanceSelector?: NetworkACLInstanceSelector | undefined;
  /**
   * If several ACLs apply to a NIC, their rules are evaluated by priority, lowest first, and then by name. Default 100.
   */
  priority?: number | undefined;
  ingress?: NetworkACLIngress | undefined;
  egress?: NetworkACLEgress | undefined;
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
 * Connections to the instance. If omitted, this ACL does not affect them. Replies to allowed connections always pass.
 */
export interface NetworkACLIngress {
  /**
   * Evaluated in order: the first match wins.
   *
   * @maxItems 100
   */
  rules?: NetworkACLIngressRule[] | undefined;
  /**
   * The action if no rule matches. With several ACLs, the strictest applies: Drop, then Reject. Default Reject.
   */
  defaultAction?: ('Allow' | 'Drop' | 'Reject') | undefined;
  /**
   * Logs the connections that match no rule on the member. Default false.
   */
  logDefault?: boolean | undefined;
}
/**
 * An action, and the connections that it applies to.
 */
export interface NetworkACLIngressRule {
  /**
   * Allow: the packet passes. Drop: it is silently discarded. Reject: the sender gets an immediate error.
   */
  action: 'Allow' | 'Drop' | 'Reject';
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * The sources; any one may match. Default: all. LXD: source.
   *
   * @minItems 1
   * @maxItems 20
   */
  from?: NetworkACLIngressRuleFrom[] | undefined;
  /**
   * The ports; any one may match. Default: all protocols and ports.
   *
   * @minItems 1
   * @maxItems 20
   */
  ports?: NetworkACLIngressRulePort[] | undefined;
  /**
   * Logs the connections that match this rule on the member. Default false. LXD: state logged.
   */
  log?: boolean | undefined;
  /**
   * The address at the protected instance's end; any one may match. Default: all. LXD: destination of an ingress rule, source of an egress rule.
   *
   * @minItems 1
   * @maxItems 20
   */
  localAddresses?: string[] | undefined;
  /**
   * The ports that the connection comes from; any one may match. Needs ports, all of them TCP or UDP. Default: all. LXD: source_port.
   *
   * @minItems 1
   * @maxItems 20
   */
  sourcePorts?: NetworkACLIngressRuleSourcePort[] | undefined;
  /**
   * Keeps the rule without applying it. Default false. LXD: state disabled.
   */
  disabled?: boolean | undefined;
}
/**
 * Instances, addresses or an address set.
 */
export interface NetworkACLIngressRuleFrom {
  instanceSelector?: NetworkACLIngressRuleFromInstanceSelector | undefined;
  namespaceSelector?: NetworkACLIngressRuleFromNamespaceSelector | undefined;
  ipBlock?: NetworkACLIngressRuleFromIpBlock | undefined;
  /**
   * A NetworkAddressSet in the namespace of this ACL.
   */
  addressSet?: string | undefined;
  /**
   * The addresses from one to another, as "FIRST-LAST".
   */
  ipRange?: string | undefined;
  /**
   * The network's gateway, and each unicast address outside its subnets that is not routed to one of its NICs. LXD: @external.
   */
  external?: boolean | undefined;
}
/**
 * A range of addresses, whether or not they belong to instances.
 */
export interface NetworkACLIngressRuleFromIpBlock {
  /**
   * An IPv4 or IPv6 subnet.
   */
  cidr: string;
  /**
   * Subnets to exclude.
   *
   * @maxItems 20
   */
  except?: string[] | undefined;
}
/**
 * A protocol, and its ports or ICMP types.
 */
export interface NetworkACLIngressRulePort {
  /**
   * Default TCP.
   */
  protocol?: ('TCP' | 'UDP' | 'ICMP' | 'ICMPv6') | undefined;
  /**
   * The destination port, or the first of a range. Default: all. LXD: destination_port.
   */
  port?: number | undefined;
  /**
   * The last port of the range.
   */
  endPort?: number | undefined;
  /**
   * The ICMP type, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD: icmp_type.
   */
  icmpType?: number | undefined;
  /**
   * The code within that type. Default: all. LXD: icmp_code.
   */
  icmpCode?: number | undefined;
}
/**
 * A port, or a range of them.
 */
export interface NetworkACLIngressRuleSourcePort {
  /**
   * The source port, or the first of a range.
   */
  port: number;
  /**
   * The last port of the range.
   */
  endPort?: number | undefined;
}
/**
 * Connections from the instance. If omitted, this ACL does not affect them. Replies to allowed connections always pass.
 */
export interface NetworkACLEgress {
  /**
   * Evaluated in order: the first match wins.
   *
   * @maxItems 100
   */
  rules?: NetworkACLEgressRule[] | undefined;
  /**
   * The action if no rule matches. With several ACLs, the strictest applies: Drop, then Reject. Default Reject.
   */
  defaultAction?: ('Allow' | 'Drop' | 'Reject') | undefined;
  /**
   * Logs the connections that match no rule on the member. Default false.
   */
  logDefault?: boolean | undefined;
}
/**
 * An action, and the connections that it applies to.
 */
export interface NetworkACLEgressRule {
  /**
   * Allow: the packet passes. Drop: it is silently discarded. Reject: the sender gets an immediate error.
   */
  action: 'Allow' | 'Drop' | 'Reject';
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * The destinations; any one may match. Default: all. LXD: destination.
   *
   * @minItems 1
   * @maxItems 20
   */
  to?: NetworkACLEgressRuleTo[] | undefined;
  /**
   * The ports; any one may match. Default: all protocols and ports.
   *
   * @minItems 1
   * @maxItems 20
   */
  ports?: NetworkACLEgressRulePort[] | undefined;
  /**
   * Logs the connections that match this rule on the member. Default false. LXD: state logged.
   */
  log?: boolean | undefined;
  /**
   * The address at the protected instance's end; any one may match. Default: all. LXD: destination of an ingress rule, source of an egress rule.
   *
   * @minItems 1
   * @maxItems 20
   */
  localAddresses?: string[] | undefined;
  /**
   * The ports that the connection comes from; any one may match. Needs ports, all of them TCP or UDP. Default: all. LXD: source_port.
   *
   * @minItems 1
   * @maxItems 20
   */
  sourcePorts?: NetworkACLEgressRuleSourcePort[] | undefined;
  /**
   * Keeps the rule without applying it. Default false. LXD: state disabled.
   */
  disabled?: boolean | undefined;
}
/**
 * What the controllers report.
 */
export interface NetworkACLStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * How many NICs it applies to, also of stopped instances.
   */
  nics?: number | undefined;
  /**
   * Ready is False while an address set that the ACL refers to is missing. A missing set matches nothing in a rule that allows, and everything in a rule that denies.
   */
  conditions?: Condition[] | undefined;
}
export type NetworkACLInstanceSelector = DisruptionBudgetSelector;
export type NetworkACLIngressRuleFromInstanceSelector = DisruptionBudgetSelector;
export type NetworkACLIngressRuleFromNamespaceSelector = DisruptionBudgetSelector;
export type NetworkACLEgressRuleTo = NetworkACLIngressRuleFrom;
export type NetworkACLEgressRulePort = NetworkACLIngressRulePort;
export type NetworkACLEgressRuleSourcePort = NetworkACLIngressRuleSourcePort;
