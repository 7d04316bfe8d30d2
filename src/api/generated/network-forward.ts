// generated from crds/network-forward.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { DisruptionBudgetSelector } from './disruption-budget.ts';

/**
 * Forwards connections from an address to instances in its namespace. With several targets, it is a load balancer.
 */
export interface NetworkForward {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkForwardSpec;
  status?: NetworkForwardStatus | undefined;
}
/**
 * The listen address, ports and targets.
 */
export interface NetworkForwardSpec {
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * The Network that the targets are on. Cannot be changed.
   */
  network: string;
  /**
   * The address that clients connect to. Requires a grant in the Network. Forwards in the same namespace and network may share it if their ports differ. Cannot be changed. LXD: listen_address.
   */
  listenAddress: string;
  /**
   * The ports to forward. Default: all, each to the same port.
   *
   * @minItems 1
   * @maxItems 20
   */
  ports?: NetworkForwardPort[] | undefined;
  /**
   * Connections are balanced over the ready targets, at most 100. Without targets and ports, the forward only holds its address. LXD: target_address, backends.
   *
   * @maxItems 100
   */
  targets: NetworkForwardTarget[];
  /**
   * How long a target's open TCP connections may continue before it is stopped, counted from when no member sends it new ones. The wait ends early when none is open. Default 10.
   */
  drainSeconds?: number | undefined;
  healthCheck?: NetworkForwardHealthCheck | undefined;
  /**
   * Also forwards all that ports does not list to the targets, each port to the same. Default false. LXD: target_address in config.
   */
  otherPorts?: boolean | undefined;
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
 * A port, or a range of them.
 */
export interface NetworkForwardPort {
  /**
   * Default TCP.
   */
  protocol?: ('TCP' | 'UDP') | undefined;
  /**
   * The listen port, or the first of a range. LXD: listen_port.
   */
  port: number;
  /**
   * The last port of the range, which may have at most 1000 ports.
   */
  endPort?: number | undefined;
  /**
   * A single target port for all listen ports. Default: the same as the listen port. LXD: target_port.
   */
  targetPort?: number | undefined;
  /**
   * Sends these ports to the instance with this address, instead of the targets. LXD: target_address.
   */
  targetAddress?: string | undefined;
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
   * The instance with this address on the network.
   */
  address?: string | undefined;
}
/**
 * Probes each target port, and excludes targets that do not respond. Supported only on networks of type ovn. LXD: healthcheck.
 */
export interface NetworkForwardHealthCheck {
  /**
   * The interval between probes. Default 10.
   */
  intervalSeconds?: number | undefined;
  /**
   * The timeout of a probe. Default 5.
   */
  timeoutSeconds?: number | undefined;
  /**
   * The number of consecutive successes after which a target is used again. Default 3.
   */
  successCount?: number | undefined;
  /**
   * The number of consecutive failures after which a target is excluded. Default 3.
   */
  failureCount?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface NetworkForwardStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The instances that currently receive connections.
   */
  targets?: NetworkForwardStatusTarget[] | undefined;
  /**
   * Former targets that still run. They get no new connections, and may have open ones.
   */
  draining?: NetworkForwardStatusDraining[] | undefined;
  /**
   * Increases whenever a target is removed.
   */
  revision?: number | undefined;
  /**
   * The online members that must acknowledge a removal. Present only while a target is draining.
   */
  members?: string[] | undefined;
  /**
   * The revision that each member has applied, by member name. Present only while a target is draining.
   */
  acknowledged?:
    | {
        [k: string]: number;
      }
    | undefined;
  /**
   * Accepted is True while it has its listen address; Ready while it also has a target.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One NIC.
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
/**
 * One NIC.
 */
export interface NetworkForwardStatusDraining {
  /**
   * The name of the Instance.
   */
  instance: string;
  /**
   * Its address on the network.
   */
  address: string;
  /**
   * The status.revision that removed it from the targets.
   */
  revision: number;
}
export type NetworkForwardTargetInstanceSelector = DisruptionBudgetSelector;
