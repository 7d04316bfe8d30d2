// generated from crds/restriction.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * What the objects of a namespace may ask for. It only forbids: what belongs to a member still takes the hostAccess of the Cluster. No right that ends at the namespace can change or delete it. The annotation muster.dev/contact says whom those who are refused should ask. LXD: restricted=true of a project.
 */
export interface Restriction {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: RestrictionSpec;
  status?: RestrictionStatus | undefined;
}
/**
 * What is allowed. An empty one is as strict as a restricted project of LXD.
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
   * Whether resources.hugePages, boot.stopSeconds, security.idmapSize and shifted disks may be set. Default false. LXD: restricted.containers.lowlevel, restricted.virtual-machines.lowlevel.
   */
  lowLevel?: boolean | undefined;
  /**
   * Whether disks may show folders of the member; the hostAccess of the Cluster says which. Default false. LXD: restricted.devices.disk=allow.
   */
  hostPaths?: boolean | undefined;
  /**
   * The types of devices that may be used. The root disk always may. Default: disk, nic and tpm. LXD: restricted.devices.*.
   *
   * @maxItems 16
   */
  devices?:
    ('disk' | 'nic' | 'unix-char' | 'unix-block' | 'usb' | 'gpu' | 'proxy' | 'tpm' | 'pci')[] | undefined;
  /**
   * The Networks that cards and NetworkForwards may name. Default: all; an empty list is none. LXD: restricted.networks.access.
   *
   * @maxItems 100
   */
  networks?: string[] | undefined;
  /**
   * The StoragePools that root disks and volumes may name. Default: all; an empty list is none. Incus: restricted.storage-pools.access.
   *
   * @maxItems 100
   */
  pools?: string[] | undefined;
  /**
   * Instances are placed, moved, evacuated and healed only to members of these ClusterGroups, also to those that take instances only by group. Default: all members; an empty list is none. LXD: restricted.cluster.groups.
   *
   * @maxItems 100
   */
  clusterGroups?: string[] | undefined;
  /**
   * Whether instances and volumes may choose members, by name, by group or by their labels. Who may change the Restriction always can. Default false. LXD: restricted.cluster.target.
   */
  targets?: boolean | undefined;
  /**
   * Whether snapshots may be taken, by hand or by a schedule. A copy and an export begin with one. Who may change the Restriction can always take one. Default false. LXD: restricted.snapshots.
   */
  snapshots?: boolean | undefined;
  /**
   * Whether the content of snapshots may be fetched, or made an Image of. Who may change the Restriction always can. Default false. LXD: restricted.backups.
   */
  backups?: boolean | undefined;
}
/**
 * What the controllers report.
 */
export interface RestrictionStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * How many violations there are.
   */
  violationCount?: number | undefined;
  /**
   * The first hundred. Such objects run on, and can be started, stopped, mended and deleted.
   */
  violations?: RestrictionStatusViolation[] | undefined;
  /**
   * Compliant is True while nothing violates it.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One thing that an object has and may not have.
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
   * The field of this spec that does not allow it.
   */
  rule: string;
  /**
   * What it has.
   */
  message: string;
}
