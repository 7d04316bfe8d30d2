// generated from crds/fence-device.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A device that can power off a member's host: a BMC, a PDU or a hypervisor. If a member has one, its instances are healed only after the device reports that the host is off. Anyone who may write a FenceDevice can run programs as root on the leader.
 */
export interface FenceDevice {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: FenceDeviceSpec;
  status?: FenceDeviceStatus | undefined;
}
/**
 * The device, and how to control it.
 */
export interface FenceDeviceSpec {
  /**
   * The name of the Member whose host it powers off.
   */
  member?: string | undefined;
  remote?: FenceDeviceRemote | undefined;
  /**
   * A program from the package fence-agents, such as fence_ipmilan, or your own with the same interface. It must be installed on every member that can become the leader.
   */
  agent: string;
  /**
   * Options that the agent reads from standard input, such as ip, username and plug, but not the action.
   */
  options?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * A Secret in the namespace muster-system whose keys are further options, such as password.
   */
  secretName?: string | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * Devices of the same member with the same group must all succeed, such as the outlets of two power supplies. A group needs at least two devices. Default none: this device alone switches the host off.
   */
  group?: string | undefined;
}
/**
 * A member of a linked cluster, instead of member. Only spec.failover of that ClusterLink uses such a device.
 */
export interface FenceDeviceRemote {
  /**
   * The name of the ClusterLink.
   */
  cluster: string;
  /**
   * The name of the Member in that cluster.
   */
  member: string;
}
/**
 * Ready means that the device reported the host as on while the member was online. Only a Ready device is used.
 */
export interface FenceDeviceStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The conditions that controllers report for this object.
   */
  conditions?: Condition[] | undefined;
}
