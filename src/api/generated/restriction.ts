// generated from crds/restriction.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Limits what the objects in a namespace may request. It only forbids: host resources still need a grant in hostAccess of the Cluster. Permissions within the namespace are not enough to change or delete it. The annotation muster.dev/contact tells refused users whom to ask. LXD: restricted=true of a project.
 */
export interface Restriction {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: RestrictionSpec;
  status?: RestrictionStatus | undefined;
}
/**
 * What is allowed. An empty spec is as strict as a restricted LXD project.
 */
export interface RestrictionSpec {
  /**
   * Whether security.privileged may be set. Default false. LXD: restricted.containers.privilege.
   */
  privileged?: boolean | undefined;
  /**
   * Whether security.nesting may be set. Default false. LXD: restricted.containers.nesting.
   */
  nesting?: boolean | undefined;
  /**
   * Whether resources.hugePages, boot.stopSeconds, security.idmapSize, linux.kernelModules, raw.idmap, raw.lxc, sysctls of the whole host, shifted disks and a resources.cpuAllowance above 100% may be set. Default false. LXD: restricted.containers.lowlevel, restricted.virtual-machines.lowlevel.
   */
  lowLevel?: boolean | undefined;
  /**
   * Whether security.interceptMknod and security.interceptSetxattr may be set. Default false. LXD: restricted.containers.interception.
   */
  interception?: boolean | undefined;
  /**
   * Whether disks may mount host directories; hostAccess of the Cluster specifies which. Default false. LXD: restricted.devices.disk=allow.
   */
  hostPaths?: boolean | undefined;
  /**
   * The allowed device types. The root disk is always allowed. Default: disk, nic and tpm. LXD: restricted.devices.*.
   *
   * @maxItems 16
   */
  devices?:
    ('disk' | 'nic' | 'unix-char' | 'unix-block' | 'usb' | 'gpu' | 'proxy' | 'tpm' | 'pci')[] | undefined;
  /**
   * The Networks that NICs and NetworkForwards may use. Default: all; an empty list allows none. LXD: restricted.networks.access.
   *
   * @maxItems 100
   */
  networks?: string[] | undefined;
  /**
   * The StoragePools that root disks and volumes may use. Default: all; an empty list allows none. Incus: restricted.storage-pools.access.
   *
   * @maxItems 100
   */
  pools?: string[] | undefined;
  /**
   * Instances are placed, moved, evacuated and healed only on members of these ClusterGroups, including members that accept instances only by group. Default: all members; an empty list allows none. LXD: restricted.cluster.groups.
   *
   * @maxItems 100
   */
  clusterGroups?: string[] | undefined;
  /**
   * Whether instances, volumes and images may target members by name, group or label. Users who may change the Restriction are exempt. Default false. LXD: restricted.cluster.target.
   */
  targets?: boolean | undefined;
  /**
   * Whether snapshots may be taken, manually or on a schedule. Copies and exports also need a snapshot. Users who may change the Restriction are exempt. Default false. LXD: restricted.snapshots.
   */
  snapshots?: boolean | undefined;
  /**
   * Whether the content of snapshots may be downloaded, or published as an Image. Users who may change the Restriction are exempt. Default false. LXD: restricted.backups.
   */
  backups?: boolean | undefined;
  /**
   * Whether instances may have standby copies, whose space counts against no quota. Default true. Requires feature level 7.
   */
  standby?: boolean | undefined;
  /**
   * The shortest spec.standby.everySeconds that an instance may have. Default: no limit. Requires feature level 7.
   */
  standbyEverySeconds?: number | undefined;
  /**
   * The longest time from an instance's creation to its spec.expiresAt. A new instance without that field gets this lifetime, and none may be protected from deletion. Default: no limit. Requires feature level 7.
   */
  maxLifetimeSeconds?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface RestrictionStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The number of violations.
   */
  violationCount?: number | undefined;
  /**
   * The first hundred violations. Such objects keep running, and can be started, stopped, fixed and deleted.
   */
  violations?: RestrictionStatusViolation[] | undefined;
  /**
   * Compliant is True while nothing violates it.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One setting of an object that is not allowed.
 */
export interface RestrictionStatusViolation {
  /**
   * The kind of the object.
   */
  kind: string;
  /**
   * Its name.
   */
  name: string;
  /**
   * The field of this spec that forbids it.
   */
  rule: string;
  /**
   * The forbidden setting.
   */
  message: string;
}
