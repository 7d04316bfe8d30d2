// generated from crds/member.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A host that belongs to the cluster. It comes into being when the host joins (`musterd join`); deleting it removes the host from the cluster.
 */
export interface Member {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: MemberSpec;
  status?: MemberStatus | undefined;
}
/**
 * What you want of this member.
 */
export interface MemberSpec {
  /**
   * Where the other members reach it, and clients too unless clientAddresses says more, host:port; port 8443 by custom. A DNS name, an IPv4 address, or an IPv6 address in brackets; never a wildcard. LXD: cluster.https_address.
   */
  address: string;
  /**
   * Where it serves clients besides, each host:port: in a network of its own, or on every address of the host with 0.0.0.0 or [::]. Only the API is served there, never the other members. Clients are given the first one that is no wildcard, else spec.address. They are opened and closed while it runs; the condition Listening says which of them cannot be had. LXD: core.https_address.
   *
   * @maxItems 8
   */
  clientAddresses?: string[] | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * A name for what the member shares its fate with: a rack, a room, a power feed. Database roles are spread over failure domains; instances are not (see PlacementGroup). Default "default". LXD: failure_domain.
   */
  failureDomain?: string | undefined;
  /**
   * Roles that you give; the database's own are assigned automatically and shown in status.roles. When three or more members have control-plane, only those get database roles. event-hub marks members over which events would be exchanged; here every member gets all events without it. ovn-chassis marks a gateway for OVN networks; while no member has it, all are gateways.
   *
   * @maxItems 3
   */
  roles?: ('control-plane' | 'ovn-chassis' | 'event-hub')[] | undefined;
  /**
   * The cluster groups that it belongs to, at least one. Default: the group "default". LXD: groups.
   *
   * @minItems 1
   * @maxItems 100
   */
  groups?: string[] | undefined;
  /**
   * Which instances may be placed here automatically. all: any. group: only those that ask for a group of this member. manual: none, only those that name this member. Default all. LXD: scheduler.instance.
   */
  scheduling?: ('all' | 'group' | 'manual') | undefined;
  /**
   * Takes the member out of service for maintenance: it gives up its database roles, and its instances move away or stop. Set back to false, they return. Default false. LXD: lxc cluster evacuate and restore.
   */
  evacuated?: boolean | undefined;
  evacuation?: MemberEvacuation | undefined;
  ovn?: MemberOvn | undefined;
  /**
   * Set by "muster cluster upgrade": any text. Once for each, while it is evacuated, the host updates its packages and reboots if that is needed. Only where status.canUpdate says so.
   */
  update?: string | undefined;
  /**
   * A watchdog device of the host that nothing else uses, such as /dev/watchdog. It is armed while healable instances are here, and resets the host when they cannot be stopped at the end of their run leases. The condition WatchdogArmed says how it stands. Default: none.
   */
  watchdog?: string | undefined;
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
 * How it is evacuated and restored.
 */
export interface MemberEvacuation {
  /**
   * Takes the place of spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
   */
  mode?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
  /**
   * Whether it may be evacuated although the database has no majority without it. Default false. LXD: --force.
   */
  ignoreQuorum?: boolean | undefined;
  /**
   * Whether its instances go and return whatever their DisruptionBudgets say. Default false.
   */
  ignoreBudgets?: boolean | undefined;
  /**
   * Whether the instances that have moved away stay there when it is restored. Default false. LXD: lxc cluster restore --action=skip.
   */
  skipReturn?: boolean | undefined;
}
/**
 * Its part in networks of type ovn.
 */
export interface MemberOvn {
  /**
   * An IP address that the host has, on which OVN's tunnels end. Default: that of spec.address.
   */
  tunnelAddress?: string | undefined;
}
/**
 * What the member and the controllers report.
 */
export interface MemberStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The member's id in the database, a number of up to 63 bits written as text. Never used again.
   */
  id?: string | undefined;
  /**
   * Online: heard from in time. Offline: not heard from for longer than the offline threshold; its instances may well be running. Evacuating: its instances and roles are leaving. Evacuated: out of service, and may be switched off. Restoring: its instances are returning. Blocked: online, but of a version that cannot work with the others. Leaving: its Member is deleted; the message says what keeps it.
   */
  state?:
    ('Online' | 'Offline' | 'Evacuating' | 'Evacuated' | 'Restoring' | 'Blocked' | 'Leaving') | undefined;
  evacuation?: MemberStatusEvacuation | undefined;
  /**
   * Where the other members reach it while it cannot move to spec.address; absent when it is there. The condition Listening says what is in the way.
   */
  address?: string | undefined;
  /**
   * Why it is in this state, in one sentence.
   */
  message?: string | undefined;
  /**
   * When it came into this state.
   */
  since?: string | undefined;
  /**
   * The roles that it holds now: database-leader, database-voter or database-standby, and those of spec.roles.
   */
  roles?: string[] | undefined;
  /**
   * Its part in the database. voter: a copy and a vote. stand-by: a copy. spare: neither.
   */
  databaseRole?: ('voter' | 'stand-by' | 'spare') | undefined;
  /**
   * The machine's architecture in the kernel's words, such as x86_64 or aarch64.
   */
  architecture?: string | undefined;
  /**
   * The version of musterd that runs there.
   */
  version?: string | undefined;
  featureLevels?: MemberStatusFeatureLevels | undefined;
  /**
   * How it runs virtual machines: with kvm, or emulated and much slower with tcg. Absent where it lacks QEMU.
   */
  virtualMachines?: ('kvm' | 'tcg') | undefined;
  /**
   * The release of its kernel.
   */
  kernel?: string | undefined;
  /**
   * The IP addresses of the host, loopback and managed networks left out.
   */
  addresses?: string[] | undefined;
  capacity?: MemberStatusCapacity | undefined;
  /**
   * Its graphics cards and USB devices, as of the last minute. Placement asks for them.
   */
  hardware?: MemberStatusHardware[] | undefined;
  ovn?: MemberStatusOvn | undefined;
  ceph?: MemberStatusCeph | undefined;
  /**
   * How many instances are placed on it, running or not.
   */
  instanceCount?: number | undefined;
  /**
   * When its musterd said that it stops on purpose, which is no failure; absent once it runs again. Said only while healing is on.
   */
  shutDownAt?: string | undefined;
  healing?: MemberStatusHealing | undefined;
  /**
   * The fingerprint by which the other members know it: SHA-256 in hex over its public key (DER, SubjectPublicKeyInfo).
   */
  publicKeySha256?: string | undefined;
  /**
   * True where Muster was installed from its package and the host runs systemd; absent elsewhere.
   */
  canUpdate?: boolean | undefined;
  update?: MemberStatusUpdate | undefined;
  /**
   * Volumes in the local pools of this host that the cluster does not know there. They are kept until "muster stray discard" names them. At most 100 are listed.
   *
   * @maxItems 100
   */
  strayVolumes?: MemberStatusStrayVolume[] | undefined;
  /**
   * Instances that are on this host and that the cluster does not know there, as after its database was recovered from a copy that lagged. Nothing of them is removed until somebody says so: see "muster stray". At most 100 are listed; the condition Strays counts them.
   *
   * @maxItems 100
   */
  strays?: MemberStatusStray[] | undefined;
  /**
   * Online is True while the leader hears from the member in time; NeedsReboot while its host has updates that wait for one; DiskPressure while the disk of its database is nearly full; InstancesBounded while instances cannot take the memory and the processes that the host itself needs; Strays while its host has instances or volumes that the cluster does not know there (Unknown from a recovery of the database until the host has listed them). SysctlsSufficient, KernelModulesAvailable, UserNamespacesUnrestricted, ShutdownUnitActive and LxcfsRunning are the checks of its host that "muster doctor" shows, refreshed every minute; those that do not apply are absent. Each condition has one owner and says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * What is left to do while it is Evacuating or Restoring.
 */
export interface MemberStatusEvacuation {
  /**
   * How many instances are not done yet.
   */
  remaining: number;
  /**
   * The first 50 of them, those under way before those that wait.
   */
  instances?: MemberStatusEvacuationInstance[] | undefined;
}
/**
 * What happens to one instance.
 */
export interface MemberStatusEvacuationInstance {
  /**
   * The instance, as NAMESPACE/NAME.
   */
  name: string;
  /**
   * Move to another member; Stop, Save, Kill or Start where it is; or Stay as it is.
   */
  action: 'Move' | 'Stop' | 'Save' | 'Kill' | 'Start' | 'Stay';
  /**
   * The member that it moves to.
   */
  to?: string | undefined;
  /**
   * Why, how far it is, or what it waits for.
   */
  message?: string | undefined;
}
/**
 * What its release can do, as numbers that rise from release to release. The cluster works at the level of its oldest live member.
 */
export interface MemberStatusFeatureLevels {
  /**
   * The highest level at which it can work.
   */
  newest?: number | undefined;
  /**
   * The lowest level at which it can still work.
   */
  oldest?: number | undefined;
}
/**
 * What the host has.
 */
export interface MemberStatusCapacity {
  /**
   * Logical CPUs.
   */
  cpus?: number | undefined;
  /**
   * Memory, in bytes.
   */
  memoryBytes?: number | undefined;
}
/**
 * One card or device.
 */
export interface MemberStatusHardware {
  /**
   * The type of device by which an instance asks for it.
   */
  type: 'gpu' | 'usb';
  /**
   * The id of the vendor.
   */
  vendorId?: string | undefined;
  /**
   * The id of the product.
   */
  productId?: string | undefined;
  /**
   * The PCI address of a card.
   */
  pci?: string | undefined;
  /**
   * The serial number of a USB device.
   */
  serial?: string | undefined;
}
/**
 * Its part in OVN; absent while there is no network of type ovn.
 */
export interface MemberStatusOvn {
  /**
   * What keeps it from doing its part.
   */
  message?: string | undefined;
  /**
   * Its name in OVN.
   */
  chassis?: string | undefined;
  /**
   * Where Open vSwitch forwards packets. Userspace is much slower, and needs no kernel module.
   */
  datapath?: ('Kernel' | 'Userspace') | undefined;
  /**
   * Where its tunnels end.
   */
  tunnelAddress?: string | undefined;
  /**
   * The uplinks that work there.
   */
  uplinks?: string[] | undefined;
  /**
   * Of the key with which it speaks to OVN's databases, in PEM.
   */
  publicKey?: string | undefined;
  /**
   * What OVN's authority has signed for that key, in PEM. Written by the controllers.
   */
  certificate?: string | undefined;
  /**
   * Where it could serve OVN's databases; absent where their programs are not installed.
   */
  databaseAddress?: string | undefined;
  database?: MemberStatusOvnDatabase | undefined;
}
/**
 * Present while its servers are part of OVN's databases, and know a leader.
 */
export interface MemberStatusOvnDatabase {
  /**
   * As in its entry of the Cluster's status.ovn.databases.
   */
  since: string;
  /**
   * The servers that the databases count on.
   */
  servers: string[];
}
/**
 * Its part in the CephCluster; absent while there is none.
 */
export interface MemberStatusCeph {
  /**
   * What keeps it from doing its part.
   */
  message?: string | undefined;
  /**
   * Of the Ceph that is installed there.
   */
  version?: string | undefined;
  /**
   * Where it could run a monitor.
   */
  address?: string | undefined;
  /**
   * The monitor whose data it has.
   */
  monitor?: string | undefined;
  /**
   * Those that it runs.
   */
  daemons?: MemberStatusCephDaemon[] | undefined;
  /**
   * Those of its CephDisks that have no daemon.
   */
  disks?: MemberStatusCephDisk[] | undefined;
}
/**
 * One daemon.
 */
export interface MemberStatusCephDaemon {
  /**
   * As Ceph calls it, such as osd.2.
   */
  name: string;
  /**
   * Outdated runs with other packages or options than those of now, and waits for its turn.
   */
  state: 'Starting' | 'Running' | 'Outdated' | 'Failed';
  /**
   * Why it has failed.
   */
  message?: string | undefined;
}
/**
 * One disk.
 */
export interface MemberStatusCephDisk {
  /**
   * Of the CephDisk.
   */
  uid: string;
  /**
   * Released is one that is deleted, and of which the member has nothing any more.
   */
  state: 'Failed' | 'Released';
  /**
   * Why it cannot be used.
   */
  message?: string | undefined;
}
/**
 * How it stands with healing; absent while that is off.
 */
export interface MemberStatusHealing {
  /**
   * Watched: online. Waiting: offline, and nothing is done yet. Fencing: its run leases are revoked. Fenced: they have ended. Quarantined: it has come back after that, and gets no instances yet.
   */
  state: 'Watched' | 'Waiting' | 'Fencing' | 'Fenced' | 'Quarantined';
  /**
   * What is being done or waited for.
   */
  message: string;
  /**
   * Within so many seconds of its failure its healable instances start elsewhere, unless the message names something that holds them back. Includes 20 seconds for an election and for the start.
   */
  boundSeconds?: number | undefined;
  /**
   * The FenceDevice that has switched its host off during this outage.
   */
  switchedOffBy?: string | undefined;
  /**
   * The member's own word, in quarantine, that it has removed the instances that were healed.
   */
  reconciled?: boolean | undefined;
}
/**
 * What has become of spec.update.
 */
export interface MemberStatusUpdate {
  /**
   * What spec.update said.
   */
  request: string;
  /**
   * Whether the packages are being updated, the host is rebooting, or how it has ended.
   */
  state: 'Updating' | 'Rebooting' | 'Done' | 'Failed';
  /**
   * What went wrong, or what it waits for.
   */
  message?: string | undefined;
}
/**
 * One volume that is here and should not be.
 */
export interface MemberStatusStrayVolume {
  /**
   * Its name in its pool.
   */
  id: string;
  /**
   * The namespace that it was in.
   */
  namespace: string;
  /**
   * The name that it had there.
   */
  name: string;
  /**
   * VolumeInUse while an instance runs with it.
   */
  state: 'Volume' | 'VolumeInUse';
  /**
   * Unknown: the cluster has no such volume. PlacedElsewhere: it believes it on another member, and these files may be the only ones.
   */
  reason: 'Unknown' | 'PlacedElsewhere';
}
/**
 * One instance that is here and should not be, or not so.
 */
export interface MemberStatusStray {
  /**
   * Names it on this host, also beside another instance of the same name.
   */
  id: string;
  /**
   * The namespace that it was in.
   */
  namespace: string;
  /**
   * The name that it had there.
   */
  name: string;
  /**
   * What it is doing. Disk means that no more than its disk is left.
   */
  state: 'Running' | 'Stopped' | 'Disk';
  /**
   * Unknown: the cluster has no instance of this name. Replaced: it has another one. PlacedElsewhere: it is placed on another member, and was stopped here.
   */
  reason: 'Unknown' | 'Replaced' | 'PlacedElsewhere';
  /**
   * The Instance as JSON, as the cluster last had it. Absent when this host never wrote it down, or while others take up the room.
   */
  manifest?: string | undefined;
}
