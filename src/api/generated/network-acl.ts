// generated from crds/network-acl.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Says who may connect to instances of its namespace, and to whom they may. It guards the instances that it selects, and the network cards that name it. One in muster-system guards all cards of the Networks that name it; a connection has to pass those, and then those of the namespace.
 */
export interface NetworkACL {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkACLSpec;
  status?: NetworkACLStatus | undefined;
}
/**
 * Whom it guards, and its rules.
 */
export interface NetworkACLSpec {
  /**
   * A note for people.
   */
  description?: string | undefined;
  instanceSelector?: NetworkACLInstanceSelector | undefined;
  /**
   * Where several ACLs guard a card, their rules are read by priority, lowest first, then by name. Default 100.
   */
  priority?: number | undefined;
  ingress?: NetworkACLIngress | undefined;
  egress?: NetworkACLEgress | undefined;
}
/**
 * Instances of the same namespace that it guards, on each of their cards on a bridge or OVN network; empty means all. Left out, it guards only what names it.
 */
export interface NetworkACLInstanceSelector {
  /**
   * Labels that they have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which they meet.
   *
   * @maxItems 20
   */
  matchExpressions?: NetworkACLInstanceSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface NetworkACLInstanceSelectorMatchExpression {
  /**
   * The label.
   */
  key: string;
  /**
   * How it relates to the values.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 50
   */
  values?: string[] | undefined;
}
/**
 * Connections to the instance. Left out, this ACL says nothing about them. Answers to what was allowed always pass.
 */
export interface NetworkACLIngress {
  /**
   * Read in order: the first that matches decides.
   *
   * @maxItems 100
   */
  rules?: NetworkACLIngressRule[] | undefined;
  /**
   * For what no rule matches. Of several ACLs the strictest counts: Drop, then Reject. Default Reject.
   */
  defaultAction?: ('Allow' | 'Drop' | 'Reject') | undefined;
  /**
   * Whether the member logs what no rule matches. Default false.
   */
  logDefault?: boolean | undefined;
}
/**
 * What to do with which connections.
 */
export interface NetworkACLIngressRule {
  /**
   * Allow: it passes. Drop: it vanishes. Reject: the sender is told at once.
   */
  action: 'Allow' | 'Drop' | 'Reject';
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * Where it comes from, any of these. Default: anybody. LXD: source.
   *
   * @minItems 1
   * @maxItems 20
   */
  from?: NetworkACLIngressRuleFrom[] | undefined;
  /**
   * Any of these. Default: all protocols and ports.
   *
   * @minItems 1
   * @maxItems 20
   */
  ports?: NetworkACLIngressRulePort[] | undefined;
  /**
   * Whether the member logs the connections that it decides. Default false. LXD: state logged.
   */
  log?: boolean | undefined;
}
/**
 * Instances, a block of addresses or an address set.
 */
export interface NetworkACLIngressRuleFrom {
  instanceSelector?: NetworkACLIngressRuleFromInstanceSelector | undefined;
  namespaceSelector?: NetworkACLIngressRuleFromNamespaceSelector | undefined;
  ipBlock?: NetworkACLIngressRuleFromIpBlock | undefined;
  /**
   * A NetworkAddressSet in the namespace of this ACL.
   */
  addressSet?: string | undefined;
}
/**
 * Instances on the same network that have these labels; empty means all. Without namespaceSelector, those in the namespace of the instance that is guarded.
 */
export interface NetworkACLIngressRuleFromInstanceSelector {
  /**
   * Labels that they have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which they meet.
   *
   * @maxItems 20
   */
  matchExpressions?: NetworkACLIngressRuleFromInstanceSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface NetworkACLIngressRuleFromInstanceSelectorMatchExpression {
  /**
   * The label.
   */
  key: string;
  /**
   * How it relates to the values.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 50
   */
  values?: string[] | undefined;
}
/**
 * Instances on the same network whose namespaces have these labels; empty means all.
 */
export interface NetworkACLIngressRuleFromNamespaceSelector {
  /**
   * Labels that they have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which they meet.
   *
   * @maxItems 20
   */
  matchExpressions?: NetworkACLIngressRuleFromNamespaceSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface NetworkACLIngressRuleFromNamespaceSelectorMatchExpression {
  /**
   * The label.
   */
  key: string;
  /**
   * How it relates to the values.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 50
   */
  values?: string[] | undefined;
}
/**
 * Addresses, of instances or not.
 */
export interface NetworkACLIngressRuleFromIpBlock {
  /**
   * An IPv4 or IPv6 subnet.
   */
  cidr: string;
  /**
   * Parts of it that are left out.
   *
   * @maxItems 20
   */
  except?: string[] | undefined;
}
/**
 * A protocol, and which of its ports or types.
 */
export interface NetworkACLIngressRulePort {
  /**
   * Default TCP.
   */
  protocol?: ('TCP' | 'UDP' | 'ICMP' | 'ICMPv6') | undefined;
  /**
   * The port that is connected to, or the first of a range. Default: all. LXD: destination_port.
   */
  port?: number | undefined;
  /**
   * The last port of the range.
   */
  endPort?: number | undefined;
  /**
   * The type of message, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD: icmp_type.
   */
  icmpType?: number | undefined;
  /**
   * The code within that type. Default: all. LXD: icmp_code.
   */
  icmpCode?: number | undefined;
}
/**
 * Connections from the instance. Left out, this ACL says nothing about them. Answers to what was allowed always pass.
 */
export interface NetworkACLEgress {
  /**
   * Read in order: the first that matches decides.
   *
   * @maxItems 100
   */
  rules?: NetworkACLEgressRule[] | undefined;
  /**
   * For what no rule matches. Of several ACLs the strictest counts: Drop, then Reject. Default Reject.
   */
  defaultAction?: ('Allow' | 'Drop' | 'Reject') | undefined;
  /**
   * Whether the member logs what no rule matches. Default false.
   */
  logDefault?: boolean | undefined;
}
/**
 * What to do with which connections.
 */
export interface NetworkACLEgressRule {
  /**
   * Allow: it passes. Drop: it vanishes. Reject: the sender is told at once.
   */
  action: 'Allow' | 'Drop' | 'Reject';
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * Where it goes, any of these. Default: anybody. LXD: destination.
   *
   * @minItems 1
   * @maxItems 20
   */
  to?: NetworkACLEgressRuleTo[] | undefined;
  /**
   * Any of these. Default: all protocols and ports.
   *
   * @minItems 1
   * @maxItems 20
   */
  ports?: NetworkACLEgressRulePort[] | undefined;
  /**
   * Whether the member logs the connections that it decides. Default false. LXD: state logged.
   */
  log?: boolean | undefined;
}
/**
 * Instances, a block of addresses or an address set.
 */
export interface NetworkACLEgressRuleTo {
  instanceSelector?: NetworkACLEgressRuleToInstanceSelector | undefined;
  namespaceSelector?: NetworkACLEgressRuleToNamespaceSelector | undefined;
  ipBlock?: NetworkACLEgressRuleToIpBlock | undefined;
  /**
   * A NetworkAddressSet in the namespace of this ACL.
   */
  addressSet?: string | undefined;
}
/**
 * Instances on the same network that have these labels; empty means all. Without namespaceSelector, those in the namespace of the instance that is guarded.
 */
export interface NetworkACLEgressRuleToInstanceSelector {
  /**
   * Labels that they have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which they meet.
   *
   * @maxItems 20
   */
  matchExpressions?: NetworkACLEgressRuleToInstanceSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface NetworkACLEgressRuleToInstanceSelectorMatchExpression {
  /**
   * The label.
   */
  key: string;
  /**
   * How it relates to the values.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 50
   */
  values?: string[] | undefined;
}
/**
 * Instances on the same network whose namespaces have these labels; empty means all.
 */
export interface NetworkACLEgressRuleToNamespaceSelector {
  /**
   * Labels that they have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which they meet.
   *
   * @maxItems 20
   */
  matchExpressions?: NetworkACLEgressRuleToNamespaceSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface NetworkACLEgressRuleToNamespaceSelectorMatchExpression {
  /**
   * The label.
   */
  key: string;
  /**
   * How it relates to the values.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 50
   */
  values?: string[] | undefined;
}
/**
 * Addresses, of instances or not.
 */
export interface NetworkACLEgressRuleToIpBlock {
  /**
   * An IPv4 or IPv6 subnet.
   */
  cidr: string;
  /**
   * Parts of it that are left out.
   *
   * @maxItems 20
   */
  except?: string[] | undefined;
}
/**
 * A protocol, and which of its ports or types.
 */
export interface NetworkACLEgressRulePort {
  /**
   * Default TCP.
   */
  protocol?: ('TCP' | 'UDP' | 'ICMP' | 'ICMPv6') | undefined;
  /**
   * The port that is connected to, or the first of a range. Default: all. LXD: destination_port.
   */
  port?: number | undefined;
  /**
   * The last port of the range.
   */
  endPort?: number | undefined;
  /**
   * The type of message, such as 8 (ICMP) or 128 (ICMPv6) for a ping. Default: all. LXD: icmp_type.
   */
  icmpType?: number | undefined;
  /**
   * The code within that type. Default: all. LXD: icmp_code.
   */
  icmpCode?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface NetworkACLStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Ready is False while an address set that it names is missing. Until it is there, it holds nobody for a rule that allows, and everybody for one that forbids.
   */
  conditions?: Condition[] | undefined;
}
