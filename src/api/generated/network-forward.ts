// generated from crds/network-forward.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Sends connections to an address on to instances of its namespace. With several targets it is a load balancer.
 */
export interface NetworkForward {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkForwardSpec;
  status?: NetworkForwardStatus | undefined;
}
/**
 * From where, and to whom.
 */
export interface NetworkForwardSpec {
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * The Network that the targets are on. Cannot be changed.
   */
  network: string;
  /**
   * The address that is connected to. The grants of the Network have to allow it. Forwards of one namespace and network may share it if their ports differ. Cannot be changed. LXD: listen_address.
   */
  listenAddress: string;
  /**
   * What is forwarded. Default: everything, to the same port.
   *
   * @minItems 1
   * @maxItems 20
   */
  ports?: NetworkForwardPort[] | undefined;
  /**
   * Connections are spread over those that are ready, 100 at most. LXD: target_address, backends.
   *
   * @minItems 1
   * @maxItems 100
   */
  targets: NetworkForwardTarget[];
  healthCheck?: NetworkForwardHealthCheck | undefined;
}
/**
 * A port, or a range of them.
 */
export interface NetworkForwardPort {
  /**
   * Default TCP.
   */
  protocol?: ('TCP' | 'UDP') | undefined;
  /**
   * The port of the listen address, or the first of a range. LXD: listen_port.
   */
  port: number;
  /**
   * The last port of the range, which has at most 1000.
   */
  endPort?: number | undefined;
  /**
   * The one port of the target that all of them lead to. Default: the same. LXD: target_port.
   */
  targetPort?: number | undefined;
}
/**
 * Instances of the same namespace.
 */
export interface NetworkForwardTarget {
  /**
   * One instance, by its name.
   */
  instance?: string | undefined;
  instanceSelector?: NetworkForwardTargetInstanceSelector | undefined;
  /**
   * The one that has this address on the network.
   */
  address?: string | undefined;
}
/**
 * Those that have these labels; empty means all.
 */
export interface NetworkForwardTargetInstanceSelector {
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
  matchExpressions?: NetworkForwardTargetInstanceSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface NetworkForwardTargetInstanceSelectorMatchExpression {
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
 * Has each target port tried, and leaves out those that do not answer. Only networks of type ovn serve it. LXD: healthcheck.
 */
export interface NetworkForwardHealthCheck {
  /**
   * How often. Default 10.
   */
  intervalSeconds?: number | undefined;
  /**
   * How long an answer may take. Default 5.
   */
  timeoutSeconds?: number | undefined;
  /**
   * After how many answers in a row a target is used again. Default 3.
   */
  successCount?: number | undefined;
  /**
   * After how many failures in a row it is left out. Default 3.
   */
  failureCount?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface NetworkForwardStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The instances that connections go to now.
   */
  targets?: NetworkForwardStatusTarget[] | undefined;
  /**
   * Accepted is True while it has its listen address; Ready while it also has a target.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One network card.
 */
export interface NetworkForwardStatusTarget {
  /**
   * The name of the Instance.
   */
  instance: string;
  /**
   * Its address on the network.
   */
  address: string;
  /**
   * The Member that it runs on.
   */
  member: string;
}
