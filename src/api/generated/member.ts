// generated from crds/member.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A host in the cluster. The Member is created when the host joins (`musterd join`); deleting it removes the host from the cluster.
 */
export interface Member {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: MemberSpec;
  status?: MemberStatus | undefined;
}
/**
 * The desired state of the member.
 */
export interface MemberSpec {
  /**
   * The host:port at which other members reach it, and clients too unless clientAddresses is set; the usual port is 8443. The host is a DNS name, an IPv4 address, or an IPv6 address in brackets, but never a wildcard, a multicast address or another member's. A loopback address works only if all members have one. LXD: cluster.https_address.
   */
  address: string;
  /**
   * Additional listen addresses for clients, each host:port: on a separate network, or on all addresses with 0.0.0.0 or [::]. They serve only the API, not traffic between members. Clients are given the first one that is not a wildcard, or else spec.address. Changes apply without a restart; the Listening condition reports addresses that cannot be opened. LXD: core.https_address.
   *
   * @maxItems 8
   */
  clientAddresses?: string[] | undefined;
  /**
   * The name of a Secret in namespace muster-system whose entry "key" contains a random key of 32 to 1024 characters. The host then joins with "muster join --key-file", and no token is issued. A key serves one Member, once; the Joined condition reports a missing, weak or used key. Setting it requires permission to read that Secret and the Secret join-token-NAME.
   */
  preSharedKeySecret?: string | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * The member's failure domain, such as a rack, a room or a power feed. Database roles are spread over failure domains; instances are not (see PlacementGroup). Default "default". LXD: failure_domain.
   */
  failureDomain?: string | undefined;
  /**
   * Manually assigned roles. Database roles are assigned automatically, and shown in status.roles. If three or more members have control-plane, only those get database roles. If members with event-hub are online, only they relay changes to the members without the database. ovn-chassis marks a gateway for OVN networks; if no member has it, all are gateways. A witness votes in the database and runs nothing, but it holds all keys.
   *
   * @maxItems 3
   */
  roles?: ('control-plane' | 'ovn-chassis' | 'event-hub' | 'witness')[] | undefined;
  /**
   * The cluster groups that it belongs to, at least one. Default: the group "default". LXD: groups.
   *
   * @minItems 1
   * @maxItems 100
   */
  groups?: string[] | undefined;
  /**
   * Which instances may be placed here automatically. all: any. group: only those that target a group of this member. manual: only those that name this member. Default all. LXD: scheduler.instance.
   */
  scheduling?: ('all' | 'group' | 'manual') | undefined;
  /**
   * Takes the member out of service for maintenance: it gives up its database roles, and its instances move away or stop. They return when this is set back to false. Default false. LXD: lxc cluster evacuate and restore.
   */
  evacuated?: boolean | undefined;
  evacuation?: MemberEvacuation | undefined;
  ovn?: MemberOvn | undefined;
  /**
   * Internal. Set by the controller during "muster cluster upgrade", to any string. For each new value, the evacuated host updates its packages and reboots if needed. Requires status.canUpdate.
   */
  update?: string | undefined;
  /**
   * An otherwise unused watchdog device of the host, such as /dev/watchdog. It is armed while the member has healable instances, and resets the host if they cannot be stopped when their run leases expire. The WatchdogArmed condition reports its state. Default: none.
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
 * Options for evacuation and restore.
 */
export interface MemberEvacuation {
  /**
   * Overrides spec.evacuation of every instance. LXD: lxc cluster evacuate --action.
   */
  mode?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
  /**
   * Allows the evacuation even if the database has no quorum without this member. Default false. LXD: --force.
   */
  ignoreQuorum?: boolean | undefined;
  /**
   * Moves the instances away and back regardless of their DisruptionBudgets. Default false.
   */
  ignoreBudgets?: boolean | undefined;
  /**
   * Leaves moved instances on their new members when this one is restored. Default false. LXD: lxc cluster restore --action=skip.
   */
  skipReturn?: boolean | undefined;
  /**
   * Removes the member once it is evacuated: drains and deletes its CephDisks, drops its entries from the pool local-disk and the network uplink, and deletes the Member. Setting it requires the permissions for these steps. Default false. Set by "muster cloud remove".
   */
  remove?: boolean | undefined;
}
/**
 * The member's settings for networks of type ovn.
 */
export interface MemberOvn {
  /**
   * The host's IP address for OVN tunnels. Default: the host of spec.address.
   */
  tunnelAddress?: string | undefined;
}
/**
 * What the member and the controllers report.
 */
export interface MemberStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The member's Raft ID: a number of up to 63 bits, as a string. It is never reused.
   */
  id?: string | undefined;
  /**
   * Online: its heartbeat is current. Offline: no heartbeat for longer than the offline threshold; its instances may still be running. Evacuating: its instances and roles are leaving. Evacuated: out of service, and may be powered off. Restoring: its instances are returning. Blocked: online, but its version is incompatible with the others. Leaving: its Member is being deleted; the message shows what blocks that. Pending: it is declared, and no host has joined yet. Unreachable: it sends heartbeats and keeps its instances, but the other members cannot connect to it. Below feature level 7, the former is an absent state, and the latter is Blocked.
   */
  state?:
    | (
        | 'Online'
        | 'Offline'
        | 'Evacuating'
        | 'Evacuated'
        | 'Restoring'
        | 'Blocked'
        | 'Leaving'
        | 'Pending'
        | 'Unreachable'
      )
    | undefined;
  evacuation?: MemberStatusEvacuation | undefined;
  /**
   * The member's actual address while it cannot move to spec.address; otherwise absent. The Listening condition reports the cause.
   */
  address?: string | undefined;
  /**
   * Why it is in this state, in one sentence.
   */
  message?: string | undefined;
  /**
   * When it entered this state.
   */
  since?: string | undefined;
  /**
   * Its current roles: database-leader, database-voter or database-standby, and those in spec.roles.
   */
  roles?: string[] | undefined;
  /**
   * Its Raft role. voter: replicates the database and votes. stand-by: only replicates it. spare: does neither.
   */
  databaseRole?: ('voter' | 'stand-by' | 'spare') | undefined;
  /**
   * The member from which it receives changes: the leader, or a member that relays for it. Absent on the leader, and while it is offline.
   */
  follows?: string | undefined;
  /**
   * The host's architecture as the kernel names it, such as x86_64 or aarch64.
   */
  architecture?: string | undefined;
  /**
   * The running version of musterd.
   */
  version?: string | undefined;
  featureLevels?: MemberStatusFeatureLevels | undefined;
  /**
   * How it runs virtual machines: with kvm, or with much slower emulation (tcg). Absent if QEMU is not installed.
   */
  virtualMachines?: ('kvm' | 'tcg') | undefined;
  /**
   * The release of its kernel.
   */
  kernel?: string | undefined;
  /**
   * Its host name, by which an NFS server tells its clients apart.
   */
  hostname?: string | undefined;
  /**
   * The host's IP addresses, except those of loopback, managed networks and interfaces that are down.
   */
  addresses?: string[] | undefined;
  capacity?: MemberStatusCapacity | undefined;
  /**
   * The host's GPUs and USB devices, updated every minute. Placement uses them.
   */
  hardware?: MemberStatusHardware[] | undefined;
  ovn?: MemberStatusOvn | undefined;
  ceph?: MemberStatusCeph | undefined;
  /**
   * The number of instances placed on it, running or not.
   */
  instanceCount?: number | undefined;
  /**
   * When musterd announced a planned stop, which does not count as a failure; absent once it runs again. Reported only while healing is enabled, or for a shutdown of the cluster.
   */
  shutDownAt?: string | undefined;
  /**
   * Present while the member is missing during a shutdown of the cluster, or late after all hosts were off. Its instances are not healed meanwhile. See healing.coldStartSeconds of the Cluster.
   */
  awaitedSince?: string | undefined;
  /**
   * Internal. The request of the last shutdown of the cluster during which its musterd started.
   */
  restartedDuring?: string | undefined;
  shutdown?: MemberStatusShutdown | undefined;
  healing?: MemberStatusHealing | undefined;
  /**
   * The SHA-256 of the new CA in the rotation that the condition AuthorityTrusted is about.
   */
  rotationID?: string | undefined;
  /**
   * The fingerprint of the custom certificate that it serves to clients.
   */
  customCertificateSha256?: string | undefined;
  /**
   * The fingerprint by which other members identify it: the SHA-256 in hex of its public key (DER, SubjectPublicKeyInfo).
   */
  publicKeySha256?: string | undefined;
  encryption?: MemberStatusEncryption | undefined;
  /**
   * True if the host has wireguard-tools, and either the kernel module or wireguard-go; otherwise absent.
   */
  hasWireGuard?: boolean | undefined;
  /**
   * Its public key for the Cluster's spec.tunnelEncryption. The private key never leaves the host.
   */
  wireGuardKey?: string | undefined;
  /**
   * Internal. The IDs of the directories that the member applies, from "musterd run --manifests".
   */
  manifestSources?: string[] | undefined;
  /**
   * True if Muster was installed from its package and the host runs systemd; otherwise absent.
   */
  canUpdate?: boolean | undefined;
  update?: MemberStatusUpdate | undefined;
  /**
   * Orphaned volumes: volumes in this host's local pools that the cluster does not expect there. They are kept until "muster stray discard" removes them. At most 100 are listed.
   *
   * @maxItems 100
   */
  strayVolumes?: MemberStatusStrayVolume[] | undefined;
  /**
   * Orphaned instances: instances on this host that the cluster does not expect there, for example after the database was recovered from an outdated copy. They are kept until you adopt or discard them: see "muster stray". At most 100 are listed; the Strays condition has the total.
   *
   * @maxItems 100
   */
  strays?: MemberStatusStray[] | undefined;
  /**
   * Online is True while the leader receives the member's heartbeats. Reachable: the other members can connect to it (the last result, while it is offline; Unknown if only some can). ClockTrusted: the host's clock has not jumped, or agrees with the majority. NeedsReboot: the host has updates that need a reboot. DiskPressure: the database's disk is nearly full. InstancesBounded: instances cannot use up the memory and processes that the host needs. Strays: the host has instances or volumes that the cluster does not expect there (Unknown after a database recovery, until the host has listed them). SysctlsSufficient, KernelModulesAvailable, UserNamespacesUnrestricted, ShutdownUnitActive and LxcfsRunning are the host checks that "muster doctor" shows, refreshed every minute; those that do not apply are absent. ManifestProblems: a file in one of the member's manifests directories was not applied, or has a warning. Simulated: the member's instances, disks and networks are not real (absent on a real member). SettingsApplied is present, and False, while a field of the spec does not work; so are CPUBaselineSupported, WireGuardUp and ZoneServerUp for fields of the Cluster that fail on this host.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The remaining work while the member is Evacuating or Restoring.
 */
export interface MemberStatusEvacuation {
  /**
   * The number of instances that are not done yet.
   */
  remaining: number;
  /**
   * The first 50 of them; those in progress come first.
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
   * Move to another member; Stop, Save, Kill or Start in place; or Stay unchanged.
   */
  action: 'Move' | 'Stop' | 'Save' | 'Kill' | 'Start' | 'Stay';
  /**
   * The member that it moves to.
   */
  to?: string | undefined;
  /**
   * The reason, the progress, or what it is waiting for.
   */
  message?: string | undefined;
}
/**
 * The feature levels that its release supports, which increase with releases. The cluster's level is at most that of its oldest member.
 */
export interface MemberStatusFeatureLevels {
  /**
   * The highest supported level. A level above 5 appears once a member of 0.5.0 or later has led the cluster.
   */
  newest?: number | undefined;
  /**
   * The lowest supported level.
   */
  oldest?: number | undefined;
  /**
   * When it began to run a release with the newest level. Present while the cluster is below that level.
   */
  since?: string | undefined;
}
/**
 * The host's total resources.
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
 * One GPU or USB device.
 */
export interface MemberStatusHardware {
  /**
   * The device type that an instance uses to request it.
   */
  type: 'gpu' | 'usb';
  /**
   * The vendor ID.
   */
  vendorId?: string | undefined;
  /**
   * The product ID.
   */
  productId?: string | undefined;
  /**
   * The PCI address of a GPU.
   */
  pci?: string | undefined;
  /**
   * The serial number of a USB device.
   */
  serial?: string | undefined;
}
/**
 * The member's OVN state; absent while there is no network of type ovn.
 */
export interface MemberStatusOvn {
  /**
   * Why OVN does not work on this member.
   */
  message?: string | undefined;
  /**
   * Its chassis name in OVN.
   */
  chassis?: string | undefined;
  /**
   * The Open vSwitch datapath. Userspace is much slower, but needs no kernel module.
   */
  datapath?: ('Kernel' | 'Userspace') | undefined;
  /**
   * Its tunnel endpoint.
   */
  tunnelAddress?: string | undefined;
  /**
   * The uplinks that work on this member.
   */
  uplinks?: string[] | undefined;
  /**
   * The public key with which it connects to the OVN databases, in PEM.
   */
  publicKey?: string | undefined;
  /**
   * The certificate that OVN's CA issued for that key, in PEM. Written by the controllers.
   */
  certificate?: string | undefined;
  /**
   * The address on which it could serve the OVN databases; absent if their programs are not installed.
   */
  databaseAddress?: string | undefined;
  database?: MemberStatusOvnDatabase | undefined;
}
/**
 * Present while its servers belong to the OVN databases and know a leader.
 */
export interface MemberStatusOvnDatabase {
  /**
   * The same as in its entry in the Cluster's status.ovn.databases.
   */
  since: string;
  /**
   * The servers in the databases' Raft configuration.
   */
  servers: string[];
}
/**
 * The member's Ceph state; absent while there is no CephCluster.
 */
export interface MemberStatusCeph {
  /**
   * Why OVN does not work on this member.
   */
  message?: string | undefined;
  /**
   * The installed Ceph version.
   */
  version?: string | undefined;
  /**
   * The address on which it could run a monitor.
   */
  address?: string | undefined;
  /**
   * The monitor whose data it has.
   */
  monitor?: string | undefined;
  /**
   * The Ceph daemons that it runs.
   */
  daemons?: MemberStatusCephDaemon[] | undefined;
  /**
   * Its CephDisks that have no daemon.
   */
  disks?: MemberStatusCephDisk[] | undefined;
}
/**
 * One daemon.
 */
export interface MemberStatusCephDaemon {
  /**
   * The daemon's name in Ceph, such as osd.2.
   */
  name: string;
  /**
   * The daemon's state. Outdated: it runs with old packages or options, and is waiting for its turn to restart.
   */
  state: 'Starting' | 'Running' | 'Outdated' | 'Failed';
  /**
   * Why it failed.
   */
  message?: string | undefined;
}
/**
 * One disk.
 */
export interface MemberStatusCephDisk {
  /**
   * The uid of the CephDisk.
   */
  uid: string;
  /**
   * The disk's state. Released: the CephDisk is deleted, and the member has no more data of it.
   */
  state: 'Failed' | 'Released';
  /**
   * Why it cannot be used.
   */
  message?: string | undefined;
}
/**
 * Internal. The member's part in the Cluster's spec.shutdown.
 */
export interface MemberStatusShutdown {
  /**
   * The spec.shutdown.request that this status refers to.
   */
  request: string;
  /**
   * The last step that it has completed.
   */
  state: 'PoolsClosed' | 'CephStopped';
  /**
   * The linked clusters that may take over, because they have not confirmed the shutdown.
   */
  armedLinks?: string[] | undefined;
  /**
   * Whether the step failed. The member's log has the cause.
   */
  failed?: boolean | undefined;
}
/**
 * The member's healing state; absent while healing is disabled.
 */
export interface MemberStatusHealing {
  /**
   * Watched: online. Waiting: offline, and no action has been taken yet. Fencing: its run leases are revoked. Fenced: they have expired. Quarantined: it came back after fencing, and accepts no instances yet.
   */
  state: 'Watched' | 'Waiting' | 'Fencing' | 'Fenced' | 'Quarantined';
  /**
   * What healing is doing or waiting for.
   */
  message: string;
  /**
   * The maximum time from the member's failure until its healable instances start elsewhere, unless the message names an obstacle. Includes 20 seconds for an election and for the start.
   */
  boundSeconds?: number | undefined;
  /**
   * The FenceDevice that powered its host off during this outage.
   */
  switchedOffBy?: string | undefined;
  /**
   * Set by a quarantined member once it has removed the instances that were healed.
   */
  reconciled?: boolean | undefined;
}
/**
 * Whether the host encrypts its data at rest, with dm-crypt, ZFS or fscrypt. Plain means that at least one disk is not encrypted, and Unknown that the storage cannot be inspected. Each pool reports its own.
 */
export interface MemberStatusEncryption {
  /**
   * The directory with the store, the Secrets and the keys.
   */
  dataDirectory?: ('Encrypted' | 'Plain' | 'Unknown') | undefined;
  /**
   * Absent if the host swaps to no disk.
   */
  swap?: ('Encrypted' | 'Plain' | 'Unknown') | undefined;
  /**
   * Absent if the member has no CephDisk.
   */
  cephDisks?: ('Encrypted' | 'Plain' | 'Unknown') | undefined;
}
/**
 * The progress of spec.update.
 */
export interface MemberStatusUpdate {
  /**
   * The spec.update that this status refers to.
   */
  request: string;
  /**
   * Whether the packages are being updated, the host is rebooting, or how the update ended.
   */
  state: 'Updating' | 'Rebooting' | 'Done' | 'Failed';
  /**
   * What went wrong, or what the update is waiting for.
   */
  message?: string | undefined;
}
/**
 * One orphaned volume.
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
   * The name that it had in that namespace.
   */
  name: string;
  /**
   * VolumeInUse while a running instance uses it.
   */
  state: 'Volume' | 'VolumeInUse';
  /**
   * Its disk is a TrashItem, and is in the way of no move and no replica.
   */
  inTrash?: boolean | undefined;
  /**
   * Unknown: the cluster has no such volume. PlacedElsewhere: the cluster expects it on another member, but these files may be the only copy.
   */
  reason: 'Unknown' | 'PlacedElsewhere';
}
/**
 * One orphaned instance.
 */
export interface MemberStatusStray {
  /**
   * Identifies it on this host, even if another instance has the same name.
   */
  id: string;
  /**
   * The namespace that it was in.
   */
  namespace: string;
  /**
   * The name that it had in that namespace.
   */
  name: string;
  /**
   * Its state. Disk means that only its disk is left.
   */
  state: 'Running' | 'Stopped' | 'Disk';
  /**
   * Its disk is a TrashItem, and is in the way of no move and no replica.
   */
  inTrash?: boolean | undefined;
  /**
   * Unknown: the cluster has no instance of this name. Replaced: it has another one. PlacedElsewhere: it is placed on another member, and was stopped here.
   */
  reason: 'Unknown' | 'Replaced' | 'PlacedElsewhere';
  /**
   * The last known Instance, as JSON. Absent if this host never recorded it, or if other strays use up the space in this status.
   */
  manifest?: string | undefined;
}
