// generated from crds/instance.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A system container or virtual machine: a whole Linux with its own init, made from an image and placed on one member. It stays there until it is moved; while musterd restarts it keeps running.
 */
export interface Instance {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: InstanceSpec;
  status?: InstanceStatus | undefined;
}
/**
 * The instance that you want.
 */
export interface InstanceSpec {
  /**
   * container: shares the member's kernel. virtual-machine: has its own. Default container. Cannot be changed.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * The name of an Image in the same namespace. Used once, when the instance is made; afterwards it can be changed only with rebuild or rebuildOnImageUpdate. A virtual machine without one begins with an empty disk.
   */
  image?: string | undefined;
  /**
   * The Profiles of the same namespace that it builds on, in order; a later one wins over an earlier one and the instance's own settings over all. Default: the profile "default"; an empty list for none.
   *
   * @maxItems 50
   */
  profiles?: string[] | undefined;
  /**
   * Whether it should run. Default true. Set to false it is shut down; back to true, started again. LXD: lxc start and stop.
   */
  running?: boolean | undefined;
  /**
   * Set by a Transfer or by "muster adopt": it does not run, whatever running says, because its disk has not arrived from another cluster or is leaving for one. Take it away only when you know that it does not run there.
   */
  hold?: string | undefined;
  live?: InstanceLive | undefined;
  /**
   * Whether a virtual machine that is stopped keeps its memory on its disk, and goes on from there at its next start. Default false. LXD: lxc stop --stateful.
   */
  statefulStop?: boolean | undefined;
  /**
   * Whether it pauses while it runs: its processes keep their memory and get no further. Default false. LXD: lxc pause.
   */
  frozen?: boolean | undefined;
  from?: InstanceFrom | undefined;
  /**
   * The name of an Instance of the same namespace whose root disk and snapshots this one takes over. That one is stopped and then deleted, which takes the right to delete it. Used once. LXD: lxc rename.
   */
  renamedFrom?: string | undefined;
  /**
   * Moves the root disk with its snapshots into this pool on the same member, if the root device names it too. A running instance is stopped for the copy. Neither pool may be shared. LXD: lxc move --storage.
   */
  moveToPool?: string | undefined;
  /**
   * Any text, such as the time. Whenever it changes, the instance is stopped, its root disk is made anew from the image, and it is started again if it should run. What was on the root disk is lost; snapshots and volumes stay. Taking it away does nothing. LXD: lxc rebuild.
   */
  rebuild?: string | undefined;
  /**
   * Whether it is shut down and rebuilt whenever its Image has other content than its root disk was made from: after an update, or when image names another. What was on the root disk is lost; snapshots and volumes stay. It waits while security.protectedFromDeletion is set. Default false.
   */
  rebuildOnImageUpdate?: boolean | undefined;
  application?: InstanceApplication | undefined;
  restore?: InstanceRestore | undefined;
  snapshots?: InstanceSnapshots | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * The architecture that its member must have, such as x86_64 or aarch64. Default: the image's. LXD: architecture.
   */
  architecture?:
    | (
        | 'x86_64'
        | 'i686'
        | 'aarch64'
        | 'armv8l'
        | 'armv7l'
        | 'armv6l'
        | 'ppc64le'
        | 's390x'
        | 'riscv64'
        | 'loongarch64'
      )
    | undefined;
  placement?: InstancePlacement | undefined;
  /**
   * What happens to the instance when its member is evacuated. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate: stopped, then moved. stop: shut down until the member is restored. force-stop: the same, but killed. auto, the default: refresh-migrate, or stop if it has devices of its member. What no other member can take is stopped. live-migrate: a virtual machine with migration.stateful keeps running, as with auto; others move as with refresh-migrate. stateful-stop: as stop, but a virtual machine keeps its memory. LXD: cluster.evacuate.
   */
  evacuation?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
  /**
   * What happens to it when its member fails, in a cluster with a healingThresholdSeconds. auto, the default: it starts on another member if its root disk is in a shared pool or has a standby copy. recreate: with neither, it is made anew from its image, and what was on its root disk is lost. never: it stays. What can be healed, its member kills after 30 seconds without the cluster. The condition Healable says whether anything stands in the way.
   */
  healing?: ('auto' | 'never' | 'recreate') | undefined;
  standby?: InstanceStandby | undefined;
  resources?: InstanceResources | undefined;
  cloudInit?: InstanceCloudInit | undefined;
  readiness?: InstanceReadiness | undefined;
  boot?: InstanceBoot | undefined;
  security?: InstanceSecurity | undefined;
  migration?: InstanceMigration | undefined;
  /**
   * Further settings by key: "environment." and the name of a variable that everything inside sees, "user." and a name for your own use. Other keys are refused: those of LXD are fields here, or not served. The instance's own value wins over its profiles', a later profile's over an earlier one's.
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Disks, network cards and so on, by a name of your choice. A device of the same name in a later profile, or in the instance itself, takes the place of the earlier one as a whole.
   */
  devices?:
    | {
        [k: string]: InstanceDevice;
      }
    | undefined;
}
/**
 * Set by a Transfer that moves it live, and only of meaning with hold. The original then runs on until it is ended, and the copy stays frozen.
 */
export interface InstanceLive {
  /**
   * Send: the other cluster may fetch it. End: that has it, so it is ended here if it has not run since. Receive: it is fetched from there.
   */
  step: 'Send' | 'End' | 'Receive';
  /**
   * The ClusterLink to the other cluster.
   */
  cluster?: string | undefined;
  /**
   * For Receive, the name of the original.
   */
  name?: string | undefined;
  /**
   * For Receive, the uid of the original.
   */
  uid?: string | undefined;
}
/**
 * What its root disk begins with, instead of the image: a Snapshot of the same namespace. The instance goes to the member that has it, unless placement says otherwise. With a Transfer it begins empty, and gets its disk from another cluster; with an Adoption from "muster adopt". Used once, and cannot be changed. LXD: lxc copy NAME/SNAPSHOT NEW.
 */
export interface InstanceFrom {
  /**
   * The kind of that object.
   */
  kind: 'Snapshot' | 'Transfer' | 'Adoption';
  /**
   * Its name.
   */
  name: string;
}
/**
 * What a container runs in place of an init. An image of a registry says all of this itself; what is said here wins, from the next start on. Its environment is in config.
 */
export interface InstanceApplication {
  /**
   * The program and its first arguments, without a shell. Replaces the image's entry point, and its arguments too. Incus: oci.entrypoint.
   *
   * @maxItems 256
   */
  command?: string[] | undefined;
  /**
   * What follows the entry point. Replaces what the image calls its command.
   *
   * @maxItems 256
   */
  args?: string[] | undefined;
  /**
   * The folder that it starts in, which is made if it is missing. Incus: oci.cwd.
   */
  workingDir?: string | undefined;
  /**
   * A number up to 65535, or a name in the image's /etc/passwd. Incus: oci.uid.
   */
  user?: string | undefined;
  /**
   * A number, or a name in the image's /etc/group. Default those of the user. Incus: oci.gid.
   */
  group?: string | undefined;
  /**
   * What asks it to end, such as SIGQUIT. Default that of the image, else SIGTERM.
   */
  stopSignal?: string | undefined;
}
/**
 * Goes back to a Snapshot of this instance, once whenever this changes: it is stopped, its root disk becomes what the snapshot holds, and it is started again if it should run. What was written since is lost. Leave it there or take it away, neither does anything. LXD: lxc restore.
 */
export interface InstanceRestore {
  /**
   * The name of the Snapshot, in the same namespace.
   */
  snapshot: string;
  /**
   * Any text, such as the time: another one restores the same snapshot once more.
   */
  request?: string | undefined;
}
/**
 * Snapshots that are taken of it by themselves.
 */
export interface InstanceSnapshots {
  /**
   * When, in UTC: five fields as cron has them (minute, hour, day of the month, month, day of the week), or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; several separated by ", ". LXD: snapshots.schedule.
   */
  schedule?: string | undefined;
  /**
   * How long each is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default for ever. LXD: snapshots.expiry.
   */
  expiry?: string | undefined;
  /**
   * Whether they are taken also while it does not run. Default false. LXD: snapshots.schedule.stopped.
   */
  whenStopped?: boolean | undefined;
}
/**
 * Where it goes when it is placed. Without any of these, to the member with the fewest instances. A change of member or clusterGroup moves it; other changes do not.
 */
export interface InstancePlacement {
  /**
   * The name of a Member: there and nowhere else, whatever its scheduling mode and the other fields here say. It has to have the architecture, the devices and the room. An instance that is elsewhere moves there with its snapshots as soon as that member is available. LXD: --target=MEMBER.
   */
  member?: string | undefined;
  /**
   * The name of a ClusterGroup: on one of its members. LXD: --target=@GROUP.
   */
  clusterGroup?: string | undefined;
  /**
   * The name of a PlacementGroup in the same namespace: as its rule says. LXD: placement.group.
   */
  placementGroup?: string | undefined;
  /**
   * When room becomes free, the waiting instances of a namespace get it from the highest priority down; default 0. Nothing that has a member is displaced.
   */
  priority?: number | undefined;
  /**
   * The labels that its member has to have, or should have. Kubernetes: nodeAffinity.
   *
   * @maxItems 8
   */
  memberAffinity?: InstancePlacementMemberAffinity[] | undefined;
  /**
   * Instances of the same namespace that it is placed with. Kubernetes: podAffinity.
   *
   * @maxItems 8
   */
  affinity?: InstancePlacementAffinity[] | undefined;
  /**
   * Instances of the same namespace that it is kept apart from; a requirement also binds those that come later. Kubernetes: podAntiAffinity.
   *
   * @maxItems 8
   */
  antiAffinity?: InstancePlacementAntiAffinity[] | undefined;
  /**
   * How evenly instances of the same namespace are spread, as in Kubernetes.
   *
   * @maxItems 4
   */
  topologySpreadConstraints?: InstancePlacementTopologySpreadConstraint[] | undefined;
}
/**
 * Some members.
 */
export interface InstancePlacementMemberAffinity {
  labelSelector: InstancePlacementMemberAffinityLabelSelector;
  /**
   * With a weight, 1 to 100, it is a preference; without, a requirement.
   */
  weight?: number | undefined;
}
/**
 * Selects by labels, as in Kubernetes. An empty one selects all.
 */
export interface InstancePlacementMemberAffinityLabelSelector {
  /**
   * Labels that have to be there with these values.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Requirements that all have to hold.
   *
   * @maxItems 8
   */
  matchExpressions?: InstancePlacementMemberAffinityLabelSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface InstancePlacementMemberAffinityLabelSelectorMatchExpression {
  /**
   * The name of the label.
   */
  key: string;
  /**
   * What has to be so.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 32
   */
  values?: string[] | undefined;
}
/**
 * Some instances, and what counts as being with them.
 */
export interface InstancePlacementAffinity {
  labelSelector: InstancePlacementAffinityLabelSelector;
  /**
   * A label of members; those with the same value are one place. Every member has kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
   */
  topologyKey: string;
  /**
   * With a weight, 1 to 100, it is a preference; without, a requirement.
   */
  weight?: number | undefined;
}
/**
 * Selects by labels, as in Kubernetes. An empty one selects all.
 */
export interface InstancePlacementAffinityLabelSelector {
  /**
   * Labels that have to be there with these values.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Requirements that all have to hold.
   *
   * @maxItems 8
   */
  matchExpressions?: InstancePlacementAffinityLabelSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface InstancePlacementAffinityLabelSelectorMatchExpression {
  /**
   * The name of the label.
   */
  key: string;
  /**
   * What has to be so.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 32
   */
  values?: string[] | undefined;
}
/**
 * Some instances, and what counts as being with them.
 */
export interface InstancePlacementAntiAffinity {
  labelSelector: InstancePlacementAntiAffinityLabelSelector;
  /**
   * A label of members; those with the same value are one place. Every member has kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
   */
  topologyKey: string;
  /**
   * With a weight, 1 to 100, it is a preference; without, a requirement.
   */
  weight?: number | undefined;
}
/**
 * Selects by labels, as in Kubernetes. An empty one selects all.
 */
export interface InstancePlacementAntiAffinityLabelSelector {
  /**
   * Labels that have to be there with these values.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Requirements that all have to hold.
   *
   * @maxItems 8
   */
  matchExpressions?: InstancePlacementAntiAffinityLabelSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface InstancePlacementAntiAffinityLabelSelectorMatchExpression {
  /**
   * The name of the label.
   */
  key: string;
  /**
   * What has to be so.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 32
   */
  values?: string[] | undefined;
}
/**
 * Some instances, and what they are spread over.
 */
export interface InstancePlacementTopologySpreadConstraint {
  labelSelector: InstancePlacementTopologySpreadConstraintLabelSelector;
  /**
   * A label of members; those with the same value are one place. Every member has kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
   */
  topologyKey: string;
  /**
   * How many more of them its place may have than the emptiest place that it could go to.
   */
  maxSkew: number;
  /**
   * DoNotSchedule, the default: it waits. ScheduleAnyway: the emptiest place is only preferred.
   */
  whenUnsatisfiable?: ('DoNotSchedule' | 'ScheduleAnyway') | undefined;
}
/**
 * Selects by labels, as in Kubernetes. An empty one selects all.
 */
export interface InstancePlacementTopologySpreadConstraintLabelSelector {
  /**
   * Labels that have to be there with these values.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Requirements that all have to hold.
   *
   * @maxItems 8
   */
  matchExpressions?: InstancePlacementTopologySpreadConstraintLabelSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface InstancePlacementTopologySpreadConstraintLabelSelectorMatchExpression {
  /**
   * The name of the label.
   */
  key: string;
  /**
   * What has to be so.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 32
   */
  values?: string[] | undefined;
}
/**
 * Keeps a copy of its root disk, and of the volumes that it alone uses, on another member, from which it is healed. Not with a root disk in a shared pool.
 */
export interface InstanceStandby {
  /**
   * How often the copy is brought up to date.
   */
  everySeconds: number;
  /**
   * The most that a healing may lose. It is not healed from a copy that was older when its member went offline. Default twice everySeconds, and five minutes.
   */
  maxAgeSeconds?: number | undefined;
  /**
   * The Member that keeps the copy, unless the instance itself is there. By default placement chooses.
   */
  member?: string | undefined;
}
/**
 * How much of its member it may use.
 */
export interface InstanceResources {
  /**
   * How many CPUs it may use, 1 to 4096. A container is pinned to that many. Default: all of the member's, and 1 for a VM. LXD: limits.cpu.
   */
  cpus?: number | undefined;
  /**
   * Which of its member's CPUs it may use, such as "0-3,7". Default: any. LXD: limits.cpu with a set.
   */
  cpuSet?: string | undefined;
  /**
   * Its share of the CPUs. "50%" counts when others want them too: it gets half of what one without an allowance gets. "25ms/100ms" always holds: so much time in so much. Default 100%. LXD: limits.cpu.allowance.
   */
  cpuAllowance?: string | undefined;
  /**
   * Who goes first among instances with the same allowance, 0 to 10; default 10. LXD: limits.cpu.priority.
   */
  cpuPriority?: number | undefined;
  /**
   * How much memory it may use: a number with Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (of 1000), with or without a closing B: "512Mi", "512MiB", "2GB". Default: all of the member's, and 1GiB for a virtual machine. LXD: limits.memory.
   */
  memory?: string | undefined;
  /**
   * From how much memory on it is slowed down and has to give back what it can do without, written as memory is. Default: none. LXD: limits.memory with limits.memory.enforce=soft.
   */
  softMemory?: string | undefined;
  /**
   * Whether the memory of a virtual machine is taken from the huge pages of its member. Default false; containers take no notice. The hostAccess of the Cluster has to allow it. LXD: limits.memory.hugepages.
   */
  hugePages?: boolean | undefined;
  /**
   * How much swap it may use besides its memory, written as that is; 0 for none. Default: as much as its member has. It takes a limit of the memory as well. LXD: limits.memory.swap, where false is 0.
   */
  swap?: string | undefined;
  /**
   * How many processes and threads it may have at a time. Default: a quarter of what all instances of its member may have together, at most 16384. LXD: limits.processes.
   */
  processes?: number | undefined;
}
/**
 * The seed that cloud-init reads at the first boot of the instance. Anyone who can read the object can read the seed, so give passwords as hashes only. Images without cloud-init ignore it. Where cloud-init runs, the instance is Ready when it has finished without errors.
 */
export interface InstanceCloudInit {
  /**
   * For the one who owns the instance, such as a text that begins with "#cloud-config". LXD: cloud-init.user-data.
   */
  userData?: string | undefined;
  /**
   * The same from whoever runs the cluster; user data wins. LXD: cloud-init.vendor-data.
   */
  vendorData?: string | undefined;
  /**
   * The network configuration. Default for a container: that of the image's templates, else DHCP on each NIC. Default for a VM: DHCP on the first NIC. LXD: cloud-init.network-config.
   */
  networkConfig?: string | undefined;
}
/**
 * When what runs inside is ready. The instance is Ready only then; it is started and stopped regardless.
 */
export interface InstanceReadiness {
  /**
   * A program inside with its arguments, run as root, that has to end with 0 within 10 seconds. It is run again every second or less often until it does, and then twice a minute.
   *
   * @minItems 1
   * @maxItems 100
   */
  command?: string[] | undefined;
  /**
   * Something inside has to listen at this TCP port.
   */
  port?: number | undefined;
}
/**
 * In which order a namespace's instances start with their member, and how long one may take to stop.
 */
export interface InstanceBoot {
  /**
   * Where several instances start, move or stop together, those with a higher number start first and stop last; default 0. Those of one number go together. LXD: boot.autostart.priority.
   */
  priority?: number | undefined;
  /**
   * How long those of a lower priority wait after this one was started, 0 to 3600; default 0. LXD: boot.autostart.delay.
   */
  delaySeconds?: number | undefined;
  /**
   * How long it may take to shut down before it is killed, 0 to 3600; default 30. LXD: boot.host_shutdown_timeout.
   */
  stopSeconds?: number | undefined;
}
/**
 * What it may do to the member, and what may be done to it.
 */
export interface InstanceSecurity {
  /**
   * Whether containers can run inside it, also those of Docker. The hostAccess of the Cluster has to allow it. Default false. LXD: security.nesting.
   */
  nesting?: boolean | undefined;
  /**
   * Whether root inside is root on the member, who may well get out. The hostAccess of the Cluster has to allow it. Default false: inside, root has the id of a nobody. LXD: security.privileged.
   */
  privileged?: boolean | undefined;
  /**
   * How many user and group IDs an unprivileged container has. Its root disk reserves them when it is created, so a higher value needs a copy of the instance. Default 65536. LXD: security.idmap.size.
   */
  idmapSize?: number | undefined;
  /**
   * Whether a virtual machine boots only what is signed with Microsoft's keys, as the boot loaders of the large distributions are. Default false; containers take no notice. LXD: security.secureboot.
   */
  secureBoot?: boolean | undefined;
  /**
   * Whether deleting it is refused, and deleting its namespace with it. Default false. LXD: security.protection.delete.
   */
  protectedFromDeletion?: boolean | undefined;
  /**
   * Whether it stays stopped whatever running says. What runs already runs on. Default false. LXD: security.protection.start.
   */
  protectedFromStart?: boolean | undefined;
}
/**
 * How it moves from member to member.
 */
export interface InstanceMigration {
  /**
   * Whether a virtual machine keeps running while it moves. Default false; containers take no notice. LXD: migration.stateful.
   */
  stateful?: boolean | undefined;
  /**
   * How fast a live move may send disk and memory together while the machine runs, such as "500Mbit" or "2Gbit". Default: no limit.
   */
  bandwidth?: string | undefined;
  /**
   * How long a live move may pause the machine before the hand-over, 100 to 600000; default 10000. After that the move fails, and the machine goes on where it was.
   */
  maxPauseMilliseconds?: number | undefined;
}
/**
 * One device. What its type needs stands under the field of that name.
 */
export interface InstanceDevice {
  /**
   * What it is. none leaves out the device of that name that a profile brings.
   */
  type:
    | 'none'
    | 'disk'
    | 'nic'
    | 'unix-char'
    | 'unix-block'
    | 'unix-hotplug'
    | 'usb'
    | 'gpu'
    | 'infiniband'
    | 'proxy'
    | 'tpm'
    | 'pci';
  disk?: InstanceDeviceDisk | undefined;
  proxy?: InstanceDeviceProxy | undefined;
  gpu?: InstanceDeviceGpu | undefined;
  usb?: InstanceDeviceUsb | undefined;
  pci?: InstanceDevicePci | undefined;
  tpm?: InstanceDeviceTpm | undefined;
  unixDevice?: InstanceDeviceUnixDevice | undefined;
  nic?: InstanceDeviceNic | undefined;
}
/**
 * For type disk. Every instance needs one with path "/", its root disk.
 */
export interface InstanceDeviceDisk {
  /**
   * Where it is mounted inside. "/" is the root disk. A block or iso volume has none. LXD: path.
   */
  path?: string | undefined;
  /**
   * A folder of its member, as far as the hostAccess of the Cluster allows it, or "tmpfs:" for one in memory that is empty at each start. Every disk but the root disk needs one. LXD: source.
   */
  source?: string | undefined;
  /**
   * The StorageVolume of the same namespace that is there. Several instances of its member may have it at the same time. LXD: source, with pool.
   */
  volume?: string | undefined;
  /**
   * How much it may hold, written as the memory of an instance is, also while it runs. A tmpfs needs one, which counts as memory. The root disk can have one on btrfs or with project quotas, and the image counts as well; default as much as there is. That of a virtual machine can have one in any pool, default 10GiB, and only grows. LXD: size.
   */
  size?: string | undefined;
  /**
   * A virtual machine tries its root disk and its block and iso volumes from the highest down, and among equals the root disk first. Default 0; containers take no notice. LXD: boot.priority.
   */
  bootPriority?: number | undefined;
  /**
   * How much the instance may read from the root disk in a second: bytes, written as its memory, or "200iops". LXD: limits.read.
   */
  readLimit?: string | undefined;
  /**
   * How much it may write there, written in the same way. LXD: limits.write.
   */
  writeLimit?: string | undefined;
  /**
   * Whether nothing can be written there. Default false. LXD: readonly.
   */
  readOnly?: boolean | undefined;
  /**
   * With rslave, what the member mounts below its folder later appears inside too. Nothing ever passes the other way. Default private. LXD: propagation.
   */
  propagation?: ('private' | 'rslave') | undefined;
  /**
   * Whether what is mounted below the member's folder is shown too. Default false. LXD: recursive.
   */
  recursive?: boolean | undefined;
  /**
   * With false the instance starts without a folder that its member lacks, and gets it at a later start. Default true. LXD: required.
   */
  required?: boolean | undefined;
  /**
   * Whether files of the member's folder belong inside to the same users as on the member, so that root inside writes files of root. Default false: they belong to nobody, and inside may do what everybody may. LXD: shift.
   */
  shifted?: boolean | undefined;
  /**
   * The StoragePool that keeps it. Needed for the root disk. LXD: pool.
   */
  pool?: string | undefined;
}
/**
 * For type proxy: passes connections on between the member and the instance.
 */
export interface InstanceDeviceProxy {
  /**
   * Where it listens: tcp:ADDRESS:PORT, udp:ADDRESS:PORT, unix:PATH or unix:@NAME, an IPv6 address in brackets. PORT may be FIRST-LAST, up to 256 ports. LXD: listen.
   */
  listen: string;
  /**
   * Where each connection goes, written in the same way. LXD: connect.
   */
  connect: string;
  /**
   * Whether the kernel forwards what comes from other machines, so that the instance sees the client's address. It has to connect to the ipv4Address or ipv6Address of one of the instance's cards. Default false. LXD: nat.
   */
  nat?: boolean | undefined;
  /**
   * Whether each connection begins with a line that names the client (PROXY protocol, version 1). Default false. LXD: proxy_protocol.
   */
  proxyProtocol?: boolean | undefined;
  /**
   * Who may use the socket that it listens at, in octal digits. Default 0755. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * On which side it listens; it connects on the other. Default host, the member. The hostAccess of the Cluster has to name the address that is the member's. LXD: bind.
   */
  bind?: ('host' | 'instance') | undefined;
}
/**
 * For type gpu: every graphics card of its member that matches all that is given here and that the hostAccess of the Cluster allows. There has to be one.
 */
export interface InstanceDeviceGpu {
  /**
   * The PCI address, such as "0000:01:00.0". LXD: pci.
   */
  pci?: string | undefined;
  /**
   * The id of the vendor, four hexadecimal digits in small letters. LXD: vendorid.
   */
  vendorId?: string | undefined;
  /**
   * The id of the product, four hexadecimal digits in small letters. LXD: productid.
   */
  productId?: string | undefined;
  /**
   * Who may do what with its nodes, in octal digits. Default 0660. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The user that its nodes belong to inside. Default 0. LXD: uid.
   */
  uid?: number | undefined;
  /**
   * The group that its nodes belong to inside. Default 0. LXD: gid.
   */
  gid?: number | undefined;
}
/**
 * For type usb: every USB device of its member that matches all that is given here and that the hostAccess of the Cluster allows, also one that is plugged in later.
 */
export interface InstanceDeviceUsb {
  /**
   * The id of the vendor, four hexadecimal digits in small letters. LXD: vendorid.
   */
  vendorId?: string | undefined;
  /**
   * The id of the product, four hexadecimal digits in small letters. LXD: productid.
   */
  productId?: string | undefined;
  /**
   * The serial number. LXD: serial.
   */
  serial?: string | undefined;
  /**
   * Whether the instance waits with its start until there is one. Default false. LXD: required.
   */
  required?: boolean | undefined;
  /**
   * Who may do what with its nodes, in octal digits. Default 0660. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The user that its nodes belong to inside. Default 0. LXD: uid.
   */
  uid?: number | undefined;
  /**
   * The group that its nodes belong to inside. Default 0. LXD: gid.
   */
  gid?: number | undefined;
}
/**
 * For type pci: a device of its member that is bound to vfio-pci, for a virtual machine alone. The hostAccess of the Cluster has to allow it.
 */
export interface InstanceDevicePci {
  /**
   * Such as "0000:01:00.0". LXD: address.
   */
  address: string;
}
/**
 * For type tpm: an emulated TPM 2.0, whose state is kept with the root disk. For a container the hostAccess of the Cluster has to allow it.
 */
export interface InstanceDeviceTpm {
  /**
   * Where it is in a container. Default /dev/tpm0. LXD: path.
   */
  path?: string | undefined;
  /**
   * Where its resource manager is in a container. Default /dev/tpmrm0. LXD: pathrm.
   */
  resourceManagerPath?: string | undefined;
}
/**
 * For the types unix-char and unix-block.
 */
export interface InstanceDeviceUnixDevice {
  /**
   * With the source /dev/zfs: a ZFS dataset of its member, in which root inside may make, mount and snapshot datasets. The hostAccess of the Cluster has to name it. LXD: zfs.delegate.
   */
  dataset?: string | undefined;
  /**
   * The device of its member, such as /dev/ttyUSB0. The hostAccess of the Cluster has to name it. LXD: source.
   */
  source: string;
  /**
   * Where it is inside. Default: as on the member. LXD: path.
   */
  path?: string | undefined;
  /**
   * With false the instance starts without it, and the node comes and goes with the member's. Default true. LXD: required.
   */
  required?: boolean | undefined;
  /**
   * Who may do what with it, in octal digits. Default 0660. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The user that it belongs to inside. Default 0. LXD: uid.
   */
  uid?: number | undefined;
  /**
   * The group that it belongs to inside. Default 0. LXD: gid.
   */
  gid?: number | undefined;
}
/**
 * For type nic.
 */
export interface InstanceDeviceNic {
  /**
   * The Network that it is attached to. LXD: network.
   */
  network: string;
  /**
   * The interface's name inside, at most 15 characters. Default: the device's name. LXD: name.
   */
  name?: string | undefined;
  /**
   * Its MAC address, in small letters. By default worked out from the instance, so that it stays the same. LXD: hwaddr.
   */
  hwaddr?: string | undefined;
  /**
   * The largest packet, in bytes. Default: the network's. LXD: mtu.
   */
  mtu?: number | undefined;
  /**
   * Whether the bridge passes nothing between it and other cards that are isolated too. Default false. LXD: security.port_isolation.
   */
  isolated?: boolean | undefined;
  /**
   * NetworkACLs of the same namespace that guard it, besides those that select the instance. While one is missing, nothing passes. LXD: security.acls.
   *
   * @maxItems 16
   */
  acls?: string[] | undefined;
  /**
   * The VLAN of the Network's parent that it is in, which the grants of the Network have to allow. Default: the Network's. LXD: vlan.
   */
  vlan?: number | undefined;
  /**
   * Further VLANs, whose frames it sends and receives with their tags, on a Network of the type host-bridge. The grants have to allow them. LXD: vlan.tagged.
   *
   * @maxItems 64
   */
  taggedVlans?: number[] | undefined;
  /**
   * How many packets may wait to be sent. Default 1000. LXD: queue.tx.length.
   */
  queueLength?: number | undefined;
  /**
   * An alternative name for the member's end of a container's card. It begins with "veth-", so that it cannot stand for an interface of the member. LXD: host_name.
   */
  hostName?: string | undefined;
  /**
   * The priority that its packets have in the queues of its member. The grants of the Network have to allow it. LXD: limits.priority.
   */
  priority?: number | undefined;
  /**
   * IPv4 subnets that its member routes to it, and from which it may send. The grants of the Network have to allow them. LXD: ipv4.routes.
   *
   * @maxItems 16
   */
  ipv4Routes?: string[] | undefined;
  /**
   * IPv6 subnets that its member routes to it, and from which it may send. The grants of the Network have to allow them. LXD: ipv6.routes.
   *
   * @maxItems 16
   */
  ipv6Routes?: string[] | undefined;
  /**
   * How fast it may receive, in bits a second, such as 100Mbit. More is dropped. Default: no limit. LXD: limits.ingress.
   */
  ingressLimit?: string | undefined;
  /**
   * How fast it may send, written in the same way. LXD: limits.egress.
   */
  egressLimit?: string | undefined;
  /**
   * The IPv4 address that DHCP always gives to it, within the network's subnet. LXD: ipv4.address.
   */
  ipv4Address?: string | undefined;
  /**
   * The IPv6 address that DHCPv6 always gives to it, within the network's subnet. LXD: ipv6.address.
   */
  ipv6Address?: string | undefined;
}
/**
 * What the controllers and the member report.
 */
export interface InstanceStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * What it is, container or virtual-machine; also where the spec leaves it out.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * The member that it is placed on. Set by the controller; stays until it is moved.
   */
  member?: string | undefined;
  placement?: InstanceStatusPlacement | undefined;
  /**
   * Rises each time the instance is given to a member. A member that knows only an older epoch must not start it, so that it never runs twice.
   */
  epoch?: number | undefined;
  move?: InstanceStatusMove | undefined;
  /**
   * What spec.placement.clusterGroup said when it was last met. The instance stays when its member leaves that group.
   */
  clusterGroup?: string | undefined;
  live?: InstanceStatusLive | undefined;
  lastMove?: InstanceStatusLastMove | undefined;
  /**
   * The epoch at which a move last succeeded. Members delete the copies that moves of earlier epochs have left with them.
   */
  arrivedEpoch?: number | undefined;
  /**
   * The name of the instance whose disk it was given.
   */
  renamedFrom?: string | undefined;
  /**
   * The MAC and IP addresses that its NICs reserve and that no other instance may take, each as NETWORK/ADDRESS.
   */
  heldAddresses?: string[] | undefined;
  renamedTo?: InstanceStatusRenamedTo | undefined;
  /**
   * What spec.rebuild said when the root disk was last made.
   */
  rebuilt?: string | undefined;
  /**
   * What it is doing. Pending: waits for its image, pool, network or a member. Preparing: its disk is being made. Stopped, Starting, Running, Stopping, Frozen as they say. Error: its member tries again; the conditions say what is wrong. Unknown: its member is offline; pid, startedAt and addresses are the last that it said.
   */
  state?:
    | (
        | 'Pending'
        | 'Preparing'
        | 'Stopped'
        | 'Starting'
        | 'Running'
        | 'Stopping'
        | 'Frozen'
        | 'Error'
        | 'Unknown'
      )
    | undefined;
  runLease?: InstanceStatusRunLease | undefined;
  /**
   * The last epoch that began from a standby copy. A disk that a member has from before it may hold newer writes, and stays until a person discards it.
   */
  setBackEpoch?: number | undefined;
  healed?: InstanceStatusHealed | undefined;
  standby?: InstanceStatusStandby | undefined;
  /**
   * The process id of its init, seen from its member. Absent while it does not run.
   */
  pid?: number | undefined;
  runsWith?: InstanceStatusRunsWith | undefined;
  /**
   * When it was last started. Absent while it does not run.
   */
  startedAt?: string | undefined;
  /**
   * The addresses of its interfaces, loopback and link-local ones left out, IPv4 first. At most 32, those on its networks before others.
   */
  addresses?: InstanceStatusAddress[] | undefined;
  evacuation?: InstanceStatusEvacuation | undefined;
  spareDisk?: InstanceStatusSpareDisk | undefined;
  /**
   * The StoragePool that holds its root disk, if that is one which all members share.
   */
  sharedPool?: string | undefined;
  recovery?: InstanceStatusRecovery | undefined;
  /**
   * The digest of the image that it was really made from; "none" for a machine that began empty.
   */
  imageDigest?: string | undefined;
  restored?: InstanceStatusRestored | undefined;
  /**
   * Resolved: all that it names exists. Placed: it has a member. Both are the controller's. Prepared: its disk is made. Running: it runs. Ready: it is as the spec wants it, running with an address on every network or stopped. These are its member's; while it has none, the controller says in Ready what keeps it from getting one, and while its member is offline, that Running and Ready are Unknown. Each condition says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * Why it went where it went, or why no member takes it: what "muster explain placement" shows. Absent where no choice was made.
 */
export interface InstanceStatusPlacement {
  /**
   * The member that was chosen.
   */
  member?: string | undefined;
  /**
   * The other members, in the order in which they dropped out.
   */
  passedOver?: InstanceStatusPlacementPassedOver[] | undefined;
}
/**
 * Members that were passed over for one reason.
 */
export interface InstanceStatusPlacementPassedOver {
  /**
   * What spoke against each of them.
   */
  reason: string;
  /**
   * Whether they could have taken it, and another was preferred.
   */
  suitable: boolean;
  /**
   * The first 32 of them.
   */
  members: string[];
  /**
   * How many they are.
   */
  count: number;
}
/**
 * The move that is under way. A controller asks for one by writing to and reason, and cancels it by taking it away before the phase Starting.
 */
export interface InstanceStatusMove {
  /**
   * The member that it goes to.
   */
  to: string;
  /**
   * The member that it leaves.
   */
  from?: string | undefined;
  /**
   * Who wants it. Requested means spec.placement.
   */
  reason: 'Requested' | 'Evacuation' | 'Restore' | 'Rebalance';
  /**
   * Whether it is a virtual machine that keeps running. Then nothing stops in the phase Stopping, and disk and memory go over in Finishing. Set by the controller.
   */
  live?: boolean | undefined;
  /**
   * The StorageVolumes that go along, because no other instance uses them. Set by the controller.
   */
  volumes?: InstanceStatusMoveVolume[] | undefined;
  /**
   * Its StorageVolumes in shared pools, which follow without being copied. Set by the controller.
   */
  sharedVolumes?: string[] | undefined;
  /**
   * The StoragePool that its root disk is copied to, where that leads into a shared pool or out of one. Set by the controller.
   */
  pool?: string | undefined;
  /**
   * Whether it is stopped first, and not copied while it runs.
   */
  cold?: boolean | undefined;
  /**
   * Pending: waits for a member that is offline. Copying: the target fetches the disk while the instance runs. Stopping: the source shuts it down. Finishing: the target fetches the rest. Copied: all is on the target's disk. Starting: it belongs to the target, and the source keeps its copy until it runs there. Failed: a host has given up.
   */
  phase?: ('Pending' | 'Copying' | 'Stopping' | 'Finishing' | 'Copied' | 'Starting' | 'Failed') | undefined;
  /**
   * Changes each time the move begins or goes on after a wait.
   */
  attempt?: string | undefined;
  /**
   * When it began.
   */
  startedAt?: string | undefined;
  /**
   * When the target got it. It has 30 seconds to start it before another move may begin.
   */
  handedOverAt?: string | undefined;
  /**
   * How far the phase is, or what holds it up.
   */
  message?: string | undefined;
}
/**
 * One of them, as it was when the move began.
 */
export interface InstanceStatusMoveVolume {
  /**
   * Its name, in the same namespace.
   */
  name: string;
  /**
   * Its metadata.uid.
   */
  uid: string;
  /**
   * Its status.epoch.
   */
  epoch: number;
}
/**
 * What its member has done in the last live move between clusters.
 */
export interface InstanceStatusLive {
  /**
   * The spec.hold of that move.
   */
  run: string;
  /**
   * Of the original: Offered, then Ended in the pause in which it was sent. Of the copy: Receiving, then Received and frozen. Failed is the last word of either.
   */
  state: 'Offered' | 'Ended' | 'Receiving' | 'Received' | 'Failed';
  /**
   * How far it is, or what has gone wrong.
   */
  message?: string | undefined;
  /**
   * The migration.bandwidth with which it is offered.
   */
  bandwidth?: string | undefined;
  /**
   * The migration.maxPauseMilliseconds with which it is offered.
   */
  maxPauseMilliseconds?: number | undefined;
}
/**
 * How the last move ended.
 */
export interface InstanceStatusLastMove {
  /**
   * The member that it was to go to.
   */
  to: string;
  /**
   * The member that it was on.
   */
  from?: string | undefined;
  /**
   * Who wanted it.
   */
  reason: 'Requested' | 'Evacuation' | 'Restore' | 'Rebalance';
  /**
   * What came of it.
   */
  result: 'Moved' | 'Cancelled' | 'Failed';
  /**
   * Why it was cancelled or failed.
   */
  message?: string | undefined;
  /**
   * The metadata.generation at its end.
   */
  generation?: number | undefined;
  /**
   * When it ended.
   */
  endedAt: string;
}
/**
 * The instance that is taking over its disk. This one does not run any more, and is deleted next.
 */
export interface InstanceStatusRenamedTo {
  /**
   * Its name.
   */
  name: string;
  /**
   * Its uid.
   */
  uid: string;
}
/**
 * Present while it is healable. Its member may run it only as long as it keeps renewing this.
 */
export interface InstanceStatusRunLease {
  /**
   * The epoch that it is for. With any other it means nothing.
   */
  epoch: number;
  /**
   * The member's word on what stops the instance when the lease ends. Guard: a process beside musterd. Watchdog: that, and a reset of the host should it fail. Absent: nothing does.
   */
  heldBy?: ('Guard' | 'Watchdog') | undefined;
  /**
   * It came with a hand-over, and the member has not said yet that it holds it. Until then it does not run the instance.
   */
  unclaimed?: boolean | undefined;
  /**
   * While this is set, the lease cannot be renewed. Each revocation has a text of its own.
   */
  revocation?: string | undefined;
}
/**
 * The last time that it was given to another member because its member had failed.
 */
export interface InstanceStatusHealed {
  /**
   * The name that the failed member had then.
   */
  from: string;
  /**
   * The epoch that began with it.
   */
  epoch: number;
  /**
   * When it was given to the other member.
   */
  at: string;
  /**
   * What it went on with. Image, the default: a new disk. Shared: its own, in a shared pool. Standby: its standby copy. Source: the one that it had left on the source of a move. After the last two, the failed member keeps a disk that the instance has run on, as a stray.
   */
  disk?: ('Image' | 'Shared' | 'Standby' | 'Source') | undefined;
  /**
   * The time that the standby copy was of.
   */
  copiedAt?: string | undefined;
}
/**
 * Its standby copy. The condition StandbyFresh says whether that is young enough.
 */
export interface InstanceStatusStandby {
  /**
   * The member that keeps it.
   */
  member: string;
  /**
   * The StoragePool that has the root disk there.
   */
  pool: string;
  former?: InstanceStatusStandbyFormer | undefined;
  /**
   * Why that member could not fetch the next one.
   */
  message?: string | undefined;
  copy?: InstanceStatusStandbyCopy | undefined;
  next?: InstanceStatusStandbyNext | undefined;
}
/**
 * Where the last whole copy is, until that member has its first.
 */
export interface InstanceStatusStandbyFormer {
  /**
   * The member that kept it before.
   */
  member: string;
  /**
   * The StoragePool that has the root disk there.
   */
  pool: string;
}
/**
 * The last one that is whole.
 */
export interface InstanceStatusStandbyCopy {
  /**
   * Counts the copies.
   */
  serial: number;
  /**
   * It holds all that was written until then.
   */
  at: string;
  /**
   * Stands for the last restore and rebuild of the root disk before it. Absent when there was none.
   */
  lineage?: string | undefined;
  /**
   * The StorageVolumes that it has beside the root disk.
   */
  volumes?: InstanceStatusStandbyCopyVolume[] | undefined;
}
/**
 * One of them.
 */
export interface InstanceStatusStandbyCopyVolume {
  /**
   * Its name, in the same namespace.
   */
  name: string;
  /**
   * Its metadata.uid.
   */
  uid: string;
  /**
   * Its spec.pool.
   */
  pool: string;
  /**
   * Stands for its last restore before the copy. Absent when there was none.
   */
  lineage?: string | undefined;
}
/**
 * The one that is being made.
 */
export interface InstanceStatusStandbyNext {
  /**
   * Counts the copies.
   */
  serial: number;
  /**
   * It holds all that was written until then.
   */
  at: string;
  /**
   * Stands for the last restore and rebuild of the root disk before it. Absent when there was none.
   */
  lineage?: string | undefined;
  /**
   * The StorageVolumes that it has beside the root disk.
   */
  volumes?: InstanceStatusStandbyNextVolume[] | undefined;
}
/**
 * One of them.
 */
export interface InstanceStatusStandbyNextVolume {
  /**
   * Its name, in the same namespace.
   */
  name: string;
  /**
   * Its metadata.uid.
   */
  uid: string;
  /**
   * Its spec.pool.
   */
  pool: string;
  /**
   * Stands for its last restore before the copy. Absent when there was none.
   */
  lineage?: string | undefined;
}
/**
 * The limits that it runs with. Where they are above those of its spec, quotas and placement count these. Absent while it does not run.
 */
export interface InstanceStatusRunsWith {
  /**
   * How many CPUs it may use.
   */
  cpus?: number | undefined;
  /**
   * How much memory it may use.
   */
  memoryBytes?: number | undefined;
}
/**
 * One address.
 */
export interface InstanceStatusAddress {
  /**
   * The interface's name inside.
   */
  interface: string;
  /**
   * inet for IPv4, inet6 for IPv6.
   */
  family: 'inet' | 'inet6';
  /**
   * The address, without the size of its subnet.
   */
  address: string;
  /**
   * The Network that the interface is attached to.
   */
  network?: string | undefined;
}
/**
 * Present from the moment it is evacuated or evicted until it is back in service on its own member.
 */
export interface InstanceStatusEvacuation {
  /**
   * The member that it returns to, also if it was evacuated again since. LXD: volatile.evacuate.origin.
   */
  from: string;
  /**
   * The members that kubectl drain has evicted it from. It keeps off each as long as that is cordoned.
   */
  evictedFrom?: string[] | undefined;
  /**
   * The status.epoch that hold and attempts are about. Once it is on another member, they mean nothing.
   */
  epoch?: number | undefined;
  /**
   * Its member has to shut it down (Stop), stop it with its memory (Save) or kill it (Kill), and keep it stopped whatever the spec says.
   */
  hold?: ('Stop' | 'Save' | 'Kill') | undefined;
  /**
   * Why it is held.
   */
  message?: string | undefined;
  /**
   * How many moves were begun. After three that failed it stays where it is.
   */
  attempts?: number | undefined;
}
/**
 * A second copy of its root disk, which a move is making or has left in a shared pool. While this is set, one member alone writes or deletes it.
 */
export interface InstanceStatusSpareDisk {
  /**
   * That member.
   */
  member: string;
  /**
   * The StoragePool.
   */
  pool: string;
}
/**
 * Set by "muster backup restore": if its root disk is gone, it is made from this one. One that is there is never touched. Its member takes this away once it has one.
 */
export interface InstanceStatusRecovery {
  /**
   * The name of the backup, for people.
   */
  backup: string;
  /**
   * That of the disk in it, which is brought to the member as the content of an Image.
   */
  digest: string;
}
/**
 * What spec.restore said when that was last carried out, or when the root disk was made. While the two differ, it is being restored.
 */
export interface InstanceStatusRestored {
  /**
   * The name of the Snapshot.
   */
  snapshot: string;
  /**
   * The text of that time.
   */
  request?: string | undefined;
}
