// generated from crds/fence-device.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Something that can switch the host of a member off: its management controller, a power strip, a hypervisor. The instances of a member that has one are healed only when it says that the host is off. Whoever may write one can run programs as root on the leader.
 */
export interface FenceDevice {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: FenceDeviceSpec;
  status?: FenceDeviceStatus | undefined;
}
/**
 * The device, and how to speak to it.
 */
export interface FenceDeviceSpec {
  /**
   * The name of the Member whose host it switches off.
   */
  member?: string | undefined;
  remote?: FenceDeviceRemote | undefined;
  /**
   * A program of the package fence-agents, such as fence_ipmilan, or one of your own that behaves alike. It has to be installed on every member that can lead.
   */
  agent: string;
  /**
   * What the agent reads from standard input, such as ip, username and plug; not the action.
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
   * A note for people.
   */
  description?: string | undefined;
  /**
   * Devices of the same member with the same group must all succeed, such as the outlets of two power supplies. A group needs at least two devices. Default none: this device alone switches the host off.
   */
  group?: string | undefined;
}
/**
 * Instead of member, one of a linked cluster. Only spec.failover of that ClusterLink uses such a device.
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
 * Ready says that the device has called its host on while the member was online. Only then is it used.
 */
export interface FenceDeviceStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Statements of controllers about this object. Each has one owner.
   */
  conditions?: Condition[] | undefined;
}
