// generated from crds/instance.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { BackupRestoreStatusByteProgress } from './backup-restore.ts';
import type { InstanceSetStatusProfileLimit } from './instance-set.ts';

/**
 * A system container or virtual machine, created from an image and placed on one member. It stays on that member until it is moved, and keeps running while musterd restarts.
 */
export interface Instance {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: InstanceSpec;
  status?: InstanceStatus | undefined;
}
/**
 * The desired instance.
 */
export interface InstanceSpec {
  /**
   * container: shares the host's kernel. virtual-machine: has its own. Default container. Cannot be changed.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * The name of an Image in the same namespace. It is used when the instance is created, and can be changed later only by an Operation with the action Rebuild, or with rebuildOnImageUpdate. A virtual machine without an image starts with an empty disk.
   */
  image?: string | undefined;
  /**
   * The Profiles in the same namespace to apply, in order. A later profile overrides an earlier one, and the instance's own settings override all. Default: the profile "default"; an empty list for none.
   *
   * @maxItems 50
   */
  profiles?: string[] | undefined;
  /**
   * Whether the instance should run. Default true. false shuts it down, and true starts it again. LXD: lxc start and stop.
   */
  running?: boolean | undefined;
  /**
   * Deletes the instance, with its root disk and snapshots, when it is stopped, shuts itself down, or its host reboots. A restart, a move or an evacuation does not delete it. Default false. LXD: ephemeral.
   */
  ephemeral?: boolean | undefined;
  /**
   * When the instance is deleted, as if by a user, unless it is protected from deletion. Copies, exports and restores do not inherit it. An earlier time needs the permission to delete. Default: never, or what the Restriction's maxLifetimeSeconds allows. Requires feature level 7.
   */
  expiresAt?: string | undefined;
  /**
   * Internal. Set by a Transfer, "muster adopt" or "lxc copy". It keeps the instance stopped, regardless of running, while its disk is transferred to or from another cluster. Remove it only if you know that the instance is not running there.
   */
  hold?: string | undefined;
  live?: InstanceLive | undefined;
  /**
   * Saves a virtual machine's memory state to its disk when it stops, and resumes from it at the next start. Default false. LXD: lxc stop --stateful.
   */
  statefulStop?: boolean | undefined;
  /**
   * Pauses the running instance: its processes keep their memory, but do not run. Default false. LXD: lxc pause.
   */
  frozen?: boolean | undefined;
  from?: InstanceFrom | undefined;
  /**
   * The name of an Instance in the same namespace whose root disk and snapshots this one takes over. That instance is stopped and then deleted, which requires permission to delete it. It must exist when this one is created; a later instance of that name is left alone. Used once. LXD: lxc rename.
   */
  renamedFrom?: string | undefined;
  /**
   * Moves the root disk with its snapshots into this pool on the same member. The root device must name the same pool. A running instance is stopped for the copy. Neither pool may be shared. LXD: lxc move --storage.
   */
  moveToPool?: string | undefined;
  /**
   * Removed. A stored value has no effect, and a new one is refused. Use an Operation with the action Rebuild.
   */
  rebuild?: string | undefined;
  /**
   * Shuts the instance down and rebuilds it whenever its Image differs from the one that its root disk was created from: after an update, or when image names another. The root disk's data is lost; snapshots and volumes are kept. The rebuild waits while security.protectedFromDeletion is set. Default false.
   */
  rebuildOnImageUpdate?: boolean | undefined;
  application?: InstanceApplication | undefined;
  restore?: InstanceRestore | undefined;
  snapshots?: InstanceSnapshots | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * More DNS names for the instance. Each resolves as the instance's own name does, within its namespace. A name that several instances have resolves to all of them. Compose: container_name, hostname and aliases.
   *
   * @maxItems 16
   */
  dnsAliases?: string[] | undefined;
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
  /**
   * A virtual machine's virtual hardware. 1: the root disk is /dev/vda. 2: it is /dev/sda, disks and NICs have several queues, and the agent loaders of LXD's and Incus' images work. A new VM gets the newest, and a copy that of its original. An update without the field keeps it; a VM that has none has version 1. A change applies at the next start.
   */
  hardwareVersion?: number | undefined;
  /**
   * Windows gives a virtual machine SATA CD drives, a USB tablet, a clock in the host's local time and, under KVM, Hyper-V enlightenments. Default: Windows if the property os of its Image says so and hardwareVersion is at least 2, otherwise Other. A change applies at the next start. Incus: image.os.
   */
  guestOS?: ('Other' | 'Windows') | undefined;
  placement?: InstancePlacement | undefined;
  /**
   * What happens to the instance when its member is evacuated. auto, the default: refresh-migrate, or stop if it uses host devices. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate: stopped, then moved. live-migrate: a virtual machine with migration.stateful keeps running, as with auto; others use refresh-migrate. stop: shut down until the member is restored. force-stop: the same, but killed. stateful-stop: like stop, but a virtual machine saves its memory state. An instance that no other member can take is stopped. LXD: cluster.evacuate.
   */
  evacuation?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
  /**
   * What happens to the instance when its member fails, if the Cluster has a healingThresholdSeconds. auto, the default: it starts on another member if its root disk is in a shared pool or has a standby copy. recreate: without either, it is recreated from its image, and the root disk's data is lost. never: it is not healed. A member kills its healable instances after 30 seconds without contact to the cluster. The Healable condition reports any obstacle.
   */
  healing?: ('auto' | 'never' | 'recreate') | undefined;
  mustSurvive?: InstanceMustSurvive | undefined;
  standby?: InstanceStandby | undefined;
  resources?: InstanceResources | undefined;
  cloudInit?: InstanceCloudInit | undefined;
  /**
   * Environment variables, as in a Pod. They override envFrom and "environment.NAME" in config. A container's first process gets them at its next start, and exec and probes at once. In a VM, only exec and probes get them. An entry replaces that of an earlier profile with the same name.
   *
   * @maxItems 256
   */
  env?: InstanceEnv[] | undefined;
  /**
   * Secrets and ConfigMaps whose keys all become environment variables, as in a Pod. A later entry overrides an earlier one, and those of profiles come first.
   *
   * @maxItems 32
   */
  envFrom?: InstanceEnvFrom[] | undefined;
  /**
   * Directories on a tmpfs, with a file for each key of a Secret or ConfigMap. Their content follows changes atomically; a new directory appears at the next start. Entries with the same path share the directory, where a later file replaces an earlier one, and those of profiles come first. A VM needs its guest agent.
   *
   * @maxItems 64
   */
  files?: InstanceFile[] | undefined;
  readiness?: InstanceReadiness | undefined;
  backup?: InstanceBackup | undefined;
  liveness?: InstanceLiveness | undefined;
  boot?: InstanceBoot | undefined;
  security?: InstanceSecurity | undefined;
  linux?: InstanceLinux | undefined;
  raw?: InstanceRaw | undefined;
  migration?: InstanceMigration | undefined;
  /**
   * Additional settings: "environment.NAME" sets an environment variable in the instance, and "user.NAME" is for your own use. Other keys are refused: LXD's keys are either fields here, or not supported. The instance's own value overrides its profiles', and a later profile overrides an earlier one.
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Disks, NICs and other devices, by a name of your choice. A device with the same name in a later profile, or in the instance, replaces the earlier one completely.
   */
  devices?:
    | {
        [k: string]: InstanceDevice;
      }
    | undefined;
}
/**
 * Internal. Set by a Transfer for a live move; only meaningful with hold. The original keeps running until the final step of the move, and the copy stays frozen until then.
 */
export interface InstanceLive {
  /**
   * Send: the other cluster may fetch the VM. End: the other cluster has it, so it is terminated here if it has not run since. Receive: it is fetched from the other cluster.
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
 * The source of the root disk, instead of the image: a Snapshot in the same namespace. The instance is placed on the snapshot's member, unless placement specifies another. With a Transfer or an Adoption, the disk starts empty and is filled from another cluster or by "muster adopt". With Empty, a container starts with no files, and the name has no meaning. Used once, and cannot be changed. LXD: lxc copy NAME/SNAPSHOT NEW; lxc init --empty.
 */
export interface InstanceFrom {
  /**
   * The kind of that object.
   */
  kind: 'Snapshot' | 'Transfer' | 'Adoption' | 'Empty';
  /**
   * Its name.
   */
  name: string;
}
/**
 * The application that a container runs instead of an init. An OCI image provides defaults for these fields; values set here override them from the next start. Set the environment in env or config.
 */
export interface InstanceApplication {
  /**
   * The program and its first arguments, without a shell. Replaces the image's entry point and its arguments. Incus: oci.entrypoint.
   *
   * @maxItems 256
   */
  command?: string[] | undefined;
  /**
   * The arguments after the entry point. Replaces the image's command.
   *
   * @maxItems 256
   */
  args?: string[] | undefined;
  /**
   * The working directory, which is created if it is missing. Incus: oci.cwd.
   */
  workingDir?: string | undefined;
  /**
   * A number up to 65535, or a name in the image's /etc/passwd. Incus: oci.uid.
   */
  user?: string | undefined;
  /**
   * A number, or a name in the image's /etc/group. Default: the user's groups. Incus: oci.gid.
   */
  group?: string | undefined;
  /**
   * More groups for the user, besides its own. Compose: group_add.
   *
   * @maxItems 32
   */
  additionalGroups?: string[] | undefined;
  /**
   * The signal that stops the application, such as SIGQUIT. Default: the image's, or SIGTERM.
   */
  stopSignal?: string | undefined;
  capabilities?: InstanceApplicationCapabilities | undefined;
  /**
   * Prevents the application from gaining privileges through setuid programs and file capabilities. Default false. Compose: no-new-privileges in security_opt.
   */
  noNewPrivileges?: boolean | undefined;
  /**
   * Mounts the root disk read-only before the application starts. Other disks stay writable. Root in the container can undo this, unless the capability SYS_ADMIN is dropped. Default false. Compose: read_only.
   */
  readOnlyRoot?: boolean | undefined;
  /**
   * The host name that the application sees. It is not a DNS name, unless dnsAliases lists it too. Default: the instance's name. Compose: hostname.
   */
  hostname?: string | undefined;
  /**
   * Environment variables whose values have several lines, which config cannot hold. A variable in config takes precedence.
   */
  environment?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * More entries for /etc/hosts. Compose: extra_hosts.
   *
   * @maxItems 100
   */
  extraHosts?: InstanceApplicationExtraHost[] | undefined;
  /**
   * Replace the network's name servers in /etc/resolv.conf, so the names of instances may no longer resolve. Compose: dns.
   *
   * @maxItems 3
   */
  nameServers?: string[] | undefined;
  /**
   * More search domains for /etc/resolv.conf, after the network's. Compose: dns_search.
   *
   * @maxItems 16
   */
  searchDomains?: string[] | undefined;
}
/**
 * The Linux capabilities that the application can have. They apply within the container's user namespace, and a user other than root gets them only from a setuid program or file capabilities. Default: all that add accepts.
 */
export interface InstanceApplicationCapabilities {
  /**
   * Capabilities to keep even if drop names them, or has ALL. Compose: cap_add.
   *
   * @maxItems 64
   */
  add?:
    | (
        | 'ALL'
        | 'AUDIT_CONTROL'
        | 'AUDIT_READ'
        | 'AUDIT_WRITE'
        | 'BLOCK_SUSPEND'
        | 'BPF'
        | 'CHECKPOINT_RESTORE'
        | 'CHOWN'
        | 'DAC_OVERRIDE'
        | 'DAC_READ_SEARCH'
        | 'FOWNER'
        | 'FSETID'
        | 'IPC_LOCK'
        | 'IPC_OWNER'
        | 'KILL'
        | 'LEASE'
        | 'LINUX_IMMUTABLE'
        | 'MKNOD'
        | 'NET_ADMIN'
        | 'NET_BIND_SERVICE'
        | 'NET_BROADCAST'
        | 'NET_RAW'
        | 'PERFMON'
        | 'SETFCAP'
        | 'SETGID'
        | 'SETPCAP'
        | 'SETUID'
        | 'SYSLOG'
        | 'SYS_ADMIN'
        | 'SYS_BOOT'
        | 'SYS_CHROOT'
        | 'SYS_NICE'
        | 'SYS_PACCT'
        | 'SYS_PTRACE'
        | 'SYS_RESOURCE'
        | 'SYS_TTY_CONFIG'
        | 'WAKE_ALARM'
      )[]
    | undefined;
  /**
   * Capabilities to remove from the bounding set. Compose: cap_drop.
   *
   * @maxItems 64
   */
  drop?:
    | (
        | 'ALL'
        | 'AUDIT_CONTROL'
        | 'AUDIT_READ'
        | 'AUDIT_WRITE'
        | 'BLOCK_SUSPEND'
        | 'BPF'
        | 'CHECKPOINT_RESTORE'
        | 'CHOWN'
        | 'DAC_OVERRIDE'
        | 'DAC_READ_SEARCH'
        | 'FOWNER'
        | 'FSETID'
        | 'IPC_LOCK'
        | 'IPC_OWNER'
        | 'KILL'
        | 'LEASE'
        | 'LINUX_IMMUTABLE'
        | 'MAC_ADMIN'
        | 'MAC_OVERRIDE'
        | 'MKNOD'
        | 'NET_ADMIN'
        | 'NET_BIND_SERVICE'
        | 'NET_BROADCAST'
        | 'NET_RAW'
        | 'PERFMON'
        | 'SETFCAP'
        | 'SETGID'
        | 'SETPCAP'
        | 'SETUID'
        | 'SYSLOG'
        | 'SYS_ADMIN'
        | 'SYS_BOOT'
        | 'SYS_CHROOT'
        | 'SYS_MODULE'
        | 'SYS_NICE'
        | 'SYS_PACCT'
        | 'SYS_PTRACE'
        | 'SYS_RAWIO'
        | 'SYS_RESOURCE'
        | 'SYS_TIME'
        | 'SYS_TTY_CONFIG'
        | 'WAKE_ALARM'
      )[]
    | undefined;
}
/**
 * A name and its address.
 */
export interface InstanceApplicationExtraHost {
  /**
   * The host name.
   */
  name: string;
  /**
   * An IP address, or "gateway" for the router that DHCP names. On a bridge, that is the member.
   */
  address: string;
}
/**
 * Internal. The Snapshot through which a Transfer delivers the root disk. Any other value has no effect, and is refused if it is new. Use an Operation with the action Restore.
 */
export interface InstanceRestore {
  /**
   * The name of the Snapshot, in the same namespace.
   */
  snapshot: string;
  /**
   * Any string, such as the time. A new value restores the same snapshot again.
   */
  request?: string | undefined;
}
/**
 * Scheduled snapshots.
 */
export interface InstanceSnapshots {
  /**
   * The schedule in UTC: five cron fields (minute, hour, day of the month, month, day of the week), or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly, or @startup for soon after each start; separate several with ", ". LXD: snapshots.schedule.
   */
  schedule?: string | undefined;
  /**
   * How long each snapshot is kept, such as "7d" or "1w 12H"; the units are S, M, H, d, w, m, y. Default: forever. LXD: snapshots.expiry.
   */
  expiry?: string | undefined;
  /**
   * Scheduled snapshots include the volumes that only the instance writes. Default true.
   */
  withVolumes?: boolean | undefined;
  /**
   * How long the instance may be frozen for any snapshot, backup or copy. One that needs longer is torn. Default 30 for each disk of a container, and 7200 for each disk of a VM.
   */
  freezeSeconds?: number | undefined;
  /**
   * Also takes snapshots while the instance is stopped. Default false. LXD: snapshots.schedule.stopped.
   */
  whenStopped?: boolean | undefined;
}
/**
 * Controls which member the instance is placed on. Default: the member with the fewest instances. Changing member or clusterGroup moves the instance; other changes do not.
 */
export interface InstancePlacement {
  /**
   * Pins the instance to this Member, regardless of the member's scheduling mode and the other placement fields. The member must have the architecture, devices and capacity. An instance on another member moves there with its snapshots as soon as the member is available. LXD: --target=MEMBER.
   */
  member?: string | undefined;
  /**
   * Places the instance on a member of this ClusterGroup. LXD: --target=@GROUP.
   */
  clusterGroup?: string | undefined;
  /**
   * Applies the policy of this PlacementGroup in the same namespace. LXD: placement.group.
   */
  placementGroup?: string | undefined;
  /**
   * When capacity becomes free, the namespace's pending instances get it in order of descending priority; default 0. Placed instances are never preempted.
   */
  priority?: number | undefined;
  /**
   * Required or preferred labels of the member. Kubernetes: nodeAffinity.
   *
   * @maxItems 8
   */
  memberAffinity?: InstancePlacementMemberAffinity[] | undefined;
  /**
   * Instances in the same namespace to place this one with. Kubernetes: podAffinity.
   *
   * @maxItems 8
   */
  affinity?: InstancePlacementAffinity[] | undefined;
  /**
   * Instances in the same namespace to keep this one apart from; a requirement also applies to instances that are placed later. Kubernetes: podAntiAffinity.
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
 * One affinity term.
 */
export interface InstancePlacementMemberAffinity {
  labelSelector: InstancePlacementMemberAffinityLabelSelector;
  /**
   * With a weight, 1 to 100, it is a preference; without, a requirement.
   */
  weight?: number | undefined;
}
/**
 * A Kubernetes label selector. An empty one selects everything.
 */
export interface InstancePlacementMemberAffinityLabelSelector {
  /**
   * Labels that must have these values.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Requirements that must all match.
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
   * The operator.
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
 * A set of instances, and the topology that defines co-location.
 */
export interface InstancePlacementAffinity {
  labelSelector: InstancePlacementAffinityLabelSelector;
  /**
   * A member label; members with the same value form one topology domain. Every member has kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
   */
  topologyKey: string;
  /**
   * With a weight, 1 to 100, it is a preference; without, a requirement.
   */
  weight?: number | undefined;
}
/**
 * A set of instances, and the topology to spread them over.
 */
export interface InstancePlacementTopologySpreadConstraint {
  labelSelector: InstancePlacementTopologySpreadConstraintLabelSelector;
  /**
   * A member label; members with the same value form one topology domain. Every member has kubernetes.io/hostname, and its failure domain as topology.kubernetes.io/zone.
   */
  topologyKey: string;
  /**
   * The maximum difference between the number of these instances in the chosen domain and in the emptiest eligible domain.
   */
  maxSkew: number;
  /**
   * DoNotSchedule, the default: the instance waits. ScheduleAnyway: the emptiest domain is only preferred.
   */
  whenUnsatisfiable?: ('DoNotSchedule' | 'ScheduleAnyway') | undefined;
}
/**
 * Declares that the instance must keep running, or be healed, whichever member fails. The condition Survivable reports whether that would be so, and a plan reports a change that ends it. It does not change placement or healing.
 */
export interface InstanceMustSurvive {
  /**
   * What may fail; default Member. FailureDomain means all members of any one failure domain.
   */
  loss?: ('Member' | 'FailureDomain') | undefined;
}
/**
 * Keeps a standby copy of the root disk, and of the volumes that only this instance uses, on another member for healing. Not supported for a root disk in a shared pool.
 */
export interface InstanceStandby {
  /**
   * The interval between updates of the copy.
   */
  everySeconds: number;
  /**
   * The maximum data loss in healing. A copy that was older than this when the member went offline is not used. Default: twice everySeconds plus five minutes.
   */
  maxAgeSeconds?: number | undefined;
  /**
   * The Member that keeps the copy, unless the instance itself is on it. By default the scheduler chooses.
   */
  member?: string | undefined;
}
/**
 * Resource limits.
 */
export interface InstanceResources {
  /**
   * The number of CPUs, 1 to 4096. A container is pinned to that many. Default: all of the host's, or 1 for a VM. LXD: limits.cpu.
   */
  cpus?: number | undefined;
  /**
   * The host CPUs that the instance may use, such as "0-3,7". Default: any. LXD: limits.cpu with a set.
   */
  cpuSet?: string | undefined;
  /**
   * The instance's CPU share. A percentage applies only under contention: "50%" gets half as much as an instance without an allowance. "25ms/100ms" is a hard limit: that much CPU time in each period. Default 100%. LXD: limits.cpu.allowance.
   */
  cpuAllowance?: string | undefined;
  /**
   * The scheduling priority among instances with the same allowance, 0 to 10; default 10. LXD: limits.cpu.priority.
   */
  cpuPriority?: number | undefined;
  /**
   * The memory limit: a number with Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (powers of 1000), and an optional B: "512Mi", "512MiB", "2GB". Or a percentage of the member's memory, from "1%" to "100%". Default: all of the host's memory, or 1GiB for a virtual machine. LXD: limits.memory.
   */
  memory?: string | undefined;
  /**
   * A soft memory limit, as a size like that of memory. Above it, the instance is throttled and its memory is reclaimed. Default: none. LXD: limits.memory with limits.memory.enforce=soft.
   */
  softMemory?: string | undefined;
  /**
   * Backs a virtual machine's memory with the host's huge pages. Default false; no effect on containers. Requires a grant in hostAccess of the Cluster. LXD: limits.memory.hugepages.
   */
  hugePages?: boolean | undefined;
  /**
   * The swap limit, in addition to memory: a size, which requires a memory limit; 0 for none; or "unlimited", the default. LXD: limits.memory.swap, where false is 0 and true is unlimited.
   */
  swap?: string | undefined;
  /**
   * The maximum number of processes and threads. Default: a quarter of the limit for all instances on the member, at most 16384. LXD: limits.processes.
   */
  processes?: number | undefined;
}
/**
 * The seed that cloud-init reads at the first boot of the instance. Anyone who can read the object can read its literal fields, so take passwords from a Secret. Images without cloud-init ignore it; with sshKeys or a reference they are not Ready. Where cloud-init runs, the instance is Ready when it has finished without errors.
 */
export interface InstanceCloudInit {
  /**
   * The user data, such as a document that begins with "#cloud-config". LXD: cloud-init.user-data.
   */
  userData?: string | undefined;
  /**
   * The vendor data, usually from the cluster's operator; user data overrides it. LXD: cloud-init.vendor-data.
   */
  vendorData?: string | undefined;
  /**
   * The network configuration. Default for a container: that of the image's templates, else DHCP on each NIC. Default for a VM: DHCP on the first NIC. LXD: cloud-init.network-config.
   */
  networkConfig?: string | undefined;
  userDataFrom?: InstanceCloudInitUserDataFrom | undefined;
  vendorDataFrom?: InstanceCloudInitVendorDataFrom | undefined;
  networkConfigFrom?: InstanceCloudInitNetworkConfigFrom | undefined;
  /**
   * Public SSH keys that cloud-init authorizes for the image's default user at the first boot. They add to those of profiles.
   *
   * @maxItems 32
   */
  sshKeys?: InstanceCloudInitSshKey[] | undefined;
}
/**
 * The source of userData, which must be UTF-8 text.
 */
export interface InstanceCloudInitUserDataFrom {
  secretKeyRef?: InstanceCloudInitUserDataFromSecretKeyRef | undefined;
  configMapKeyRef?: InstanceCloudInitUserDataFromConfigMapKeyRef | undefined;
}
/**
 * A key of a Secret in the same namespace.
 */
export interface InstanceCloudInitUserDataFromSecretKeyRef {
  /**
   * The name of the Secret.
   */
  name: string;
  /**
   * The key.
   */
  key: string;
  /**
   * If true, a missing Secret or key is skipped. Otherwise it holds the start.
   */
  optional?: boolean | undefined;
}
/**
 * A key of a ConfigMap in the same namespace.
 */
export interface InstanceCloudInitUserDataFromConfigMapKeyRef {
  /**
   * The name of the ConfigMap.
   */
  name: string;
  /**
   * The key.
   */
  key: string;
  /**
   * If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
   */
  optional?: boolean | undefined;
}
/**
 * Lines of an authorized_keys file.
 */
export interface InstanceCloudInitSshKey {
  /**
   * The keys, one on each line.
   */
  value?: string | undefined;
  valueFrom?: InstanceCloudInitSshKeyValueFrom | undefined;
}
/**
 * One variable.
 */
export interface InstanceEnv {
  /**
   * The name of the variable.
   */
  name: string;
  /**
   * The value. $(NAME) is replaced by a variable of envFrom or of an earlier entry, and $$ by $. Default: empty.
   */
  value?: string | undefined;
  valueFrom?: InstanceEnvValueFrom | undefined;
}
/**
 * One Secret or ConfigMap.
 */
export interface InstanceEnvFrom {
  /**
   * Put before each key.
   */
  prefix?: string | undefined;
  secretRef?: InstanceEnvFromSecretRef | undefined;
  configMapRef?: InstanceEnvFromConfigMapRef | undefined;
}
/**
 * A Secret in the same namespace.
 */
export interface InstanceEnvFromSecretRef {
  /**
   * The name of the Secret.
   */
  name: string;
  /**
   * If true, a missing Secret or key is skipped. Otherwise it holds the start.
   */
  optional?: boolean | undefined;
}
/**
 * A ConfigMap in the same namespace.
 */
export interface InstanceEnvFromConfigMapRef {
  /**
   * The name of the ConfigMap.
   */
  name: string;
  /**
   * If true, a missing ConfigMap or key is skipped. Otherwise it holds the start.
   */
  optional?: boolean | undefined;
}
/**
 * The files of one Secret or ConfigMap.
 */
export interface InstanceFile {
  /**
   * The absolute path of the directory. It hides what the disk has there.
   */
  path: string;
  secretRef?: InstanceFileSecretRef | undefined;
  configMapRef?: InstanceFileConfigMapRef | undefined;
  /**
   * The keys to use. Default: all, each under its own name.
   *
   * @minItems 1
   * @maxItems 256
   */
  items?: InstanceFileItem[] | undefined;
  /**
   * The permissions of the files, in octal digits. Default: 0644.
   */
  mode?: string | undefined;
  /**
   * The user ID that owns the files, in the instance. Default: 0.
   */
  uid?: number | undefined;
  /**
   * The group ID that owns the files, in the instance. Default: 0.
   */
  gid?: number | undefined;
}
/**
 * One file.
 */
export interface InstanceFileItem {
  /**
   * The key.
   */
  key: string;
  /**
   * The name of the file, without a directory. Default: the key.
   */
  path?: string | undefined;
  /**
   * The permissions of this file, in octal digits.
   */
  mode?: string | undefined;
}
/**
 * A readiness probe. The instance is Ready only when it succeeds; it does not affect starting or stopping.
 */
export interface InstanceReadiness {
  /**
   * A program with its arguments, run as root in the instance, that must exit with 0 within 10 seconds. It is retried at most once a second until it succeeds, and then runs twice a minute.
   *
   * @minItems 1
   * @maxItems 100
   */
  command?: string[] | undefined;
  /**
   * A TCP port on which something in the instance must be listening.
   */
  port?: number | undefined;
}
/**
 * Commands that backups run as root in the instance. "before" and "after" are skipped while the instance is stopped or frozen.
 */
export interface InstanceBackup {
  /**
   * A program with its arguments that runs first, for example to dump a database. If it fails, the instance and its volumes are missing from the backup.
   *
   * @minItems 1
   * @maxItems 100
   */
  before?: string[] | undefined;
  /**
   * A program with its arguments that runs once the disks are captured, and also after any failure. It runs again if musterd was stopped before it had finished. Its failure is a Warning Event.
   *
   * @minItems 1
   * @maxItems 100
   */
  after?: string[] | undefined;
  /**
   * The time after which "before" or "after" is killed and counts as failed. Default 60.
   */
  timeoutSeconds?: number | undefined;
  /**
   * Captures the disks even if "before" fails, with a Warning Event. Default false.
   */
  continueOnError?: boolean | undefined;
  /**
   * Replaces the readiness probe in a backup drill, where the instance has no network: a program with its arguments that must exit with 0 within 10 seconds. Default: the readiness probe.
   *
   * @minItems 1
   * @maxItems 100
   */
  drillCommand?: string[] | undefined;
}
/**
 * A liveness probe. When it fails repeatedly, the instance is drained, shut down and started again, with the same backoff as after a crash. It is suspended while the instance is frozen, moves, or waits for cloud-init.
 */
export interface InstanceLiveness {
  /**
   * A program with its arguments, run as root in the instance, that must exit with 0 within 10 seconds.
   *
   * @minItems 1
   * @maxItems 100
   */
  command?: string[] | undefined;
  /**
   * A TCP port on which something in the instance must be listening.
   */
  port?: number | undefined;
  /**
   * The time from a start to the first probe. Default 30 for a container, 120 for a VM.
   */
  initialDelaySeconds?: number | undefined;
  /**
   * The interval between probes. Default 10.
   */
  periodSeconds?: number | undefined;
  /**
   * The number of consecutive failures that restarts the instance. Default 3.
   */
  failureThreshold?: number | undefined;
}
/**
 * The start order of a namespace's instances on a member, the shutdown timeout, and a VM's firmware.
 */
export interface InstanceBoot {
  /**
   * The instances and InstanceSets in this namespace that must serve, or have exited with 0, before this instance starts. Of a set, one replica is enough. A later failure of theirs stops nothing. A cycle is refused.
   *
   * @maxItems 16
   */
  after?: string[] | undefined;
  /**
   * What happens when the instance's host boots. true: the instance starts, even if it was stopped. false: it stays stopped until it is started. Default: it starts if running is true. LXD: boot.autostart.
   */
  autostart?: boolean | undefined;
  /**
   * What happens when the instance exits or powers off by itself. Always: it is restarted. Never: it stays stopped until it is started. OnFailure, only for containers: it stays stopped after the exit code 0 or a poweroff. Default Always. Incus: boot.autorestart.
   */
  restartPolicy?: ('Always' | 'OnFailure' | 'Never') | undefined;
  /**
   * When several instances start, move or stop together, those with a higher priority start first and stop last; default 0. Instances with the same priority run in parallel. LXD: boot.autostart.priority.
   */
  priority?: number | undefined;
  /**
   * How long instances with a lower priority wait after this one has started, 0 to 3600; default 0. LXD: boot.autostart.delay.
   */
  delaySeconds?: number | undefined;
  /**
   * What a virtual machine boots with, from its next start. Default UEFI. BIOS cannot be combined with security.secureBoot. No effect on containers. LXD: security.csm.
   */
  firmware?: ('UEFI' | 'BIOS') | undefined;
  /**
   * How long the instance may take to shut down before it is killed, 0 to 3600; default 30. LXD: boot.host_shutdown_timeout.
   */
  stopSeconds?: number | undefined;
}
/**
 * Privileges and protections.
 */
export interface InstanceSecurity {
  /**
   * Allows nested containers, including Docker. In a VM's own spec, it allows nested virtualization. Requires a grant in hostAccess of the Cluster. Default false. LXD: security.nesting.
   */
  nesting?: boolean | undefined;
  /**
   * Runs the container with the host's root as its root, which can escape to the host. Requires a grant in hostAccess of the Cluster. Default false: the container's root is an unprivileged user on the host. LXD: security.privileged.
   */
  privileged?: boolean | undefined;
  /**
   * How many user and group IDs an unprivileged container has. Its root disk reserves them when it is created, so a higher value needs a copy of the instance. Default 65536. LXD: security.idmap.size.
   */
  idmapSize?: number | undefined;
  /**
   * Lets an unprivileged container create harmless device nodes, such as /dev/null, with mknod. Default false. LXD: security.syscalls.intercept.mknod.
   */
  interceptMknod?: boolean | undefined;
  /**
   * Lets an unprivileged container set the attribute trusted.overlay.opaque, which marks a directory of an overlay file system. Default false. LXD: security.syscalls.intercept.setxattr.
   */
  interceptSetxattr?: boolean | undefined;
  /**
   * Gives a container /dev/lxd/sock and /dev/incus/sock from its next start. Through them its root reads its own cloud-init data, user.* keys and devices. Default false. LXD: security.devlxd.
   */
  guestSocket?: boolean | undefined;
  /**
   * Enables UEFI Secure Boot with Microsoft's keys, which sign the boot loaders of the major distributions. Default false; no effect on containers. LXD: security.secureboot.
   */
  secureBoot?: boolean | undefined;
  /**
   * Refuses the deletion of the instance, and of its namespace. Default false. LXD: security.protection.delete.
   */
  protectedFromDeletion?: boolean | undefined;
  /**
   * Prevents the instance from starting, regardless of running. A running instance is not stopped. Default false. LXD: security.protection.start.
   */
  protectedFromStart?: boolean | undefined;
}
/**
 * Kernel settings for a container. They apply at its next start.
 */
export interface InstanceLinux {
  /**
   * Kernel modules that the host loads before the container starts. Requires a grant in hostAccess of the Cluster. LXD: linux.kernel_modules.
   *
   * @maxItems 64
   */
  kernelModules?: string[] | undefined;
  /**
   * Kernel parameters by name, such as net.ipv4.ip_forward. One that is not namespaced is set for the whole host, and requires a grant in hostAccess of the Cluster. LXD: linux.sysctl.*.
   */
  sysctl?:
    | {
        [k: string]: string;
      }
    | undefined;
}
/**
 * Low-level settings for a container. They apply at its next start.
 */
export interface InstanceRaw {
  /**
   * Host user and group IDs to map into an unprivileged container, one per line: "uid", "gid" or "both", the ID or range on the host, and the ID or range in the container, as in "both 1000 1000". Requires a grant in hostAccess of the Cluster. LXD: raw.idmap.
   */
  idmap?: string | undefined;
  /**
   * Lines of "KEY = VALUE" that are appended to the container's LXC configuration. Requires a grant in hostAccess of the Cluster. LXD: raw.lxc.
   */
  lxc?: string | undefined;
}
/**
 * Settings for moves between members.
 */
export interface InstanceMigration {
  /**
   * Moves a virtual machine live. Default false; no effect on containers. LXD: migration.stateful.
   */
  stateful?: boolean | undefined;
  /**
   * The bandwidth limit of a live move, for disk and memory together while the VM runs, such as "500Mbit" or "2Gbit". Default: no limit.
   */
  bandwidth?: string | undefined;
  /**
   * How long a live move may pause the VM before the handover, 100 to 600000; default 10000. After that the move fails, and the VM resumes on the source.
   */
  maxPauseMilliseconds?: number | undefined;
}
/**
 * One device. Its settings are in the field named after its type.
 */
export interface InstanceDevice {
  /**
   * The device type. none masks a profile's device with the same name.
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
  /**
   * Notes for your own use, each named "user.NAME". They have no effect on the device. LXD: user.*.
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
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
   * The mount path in the instance. "/" is the root disk. A block or iso volume has none. LXD: path.
   */
  path?: string | undefined;
  /**
   * A host directory or file that hostAccess of the Cluster grants, or "tmpfs:" for an in-memory file system that is empty at each start. Every disk except the root disk needs a source or a volume. It cannot be a device node, except one that every container has, such as /dev/null. LXD: source.
   */
  source?: string | undefined;
  /**
   * The StorageVolume in the same namespace to attach. Several instances on its member may use it at the same time. LXD: source, with pool.
   */
  volume?: string | undefined;
  /**
   * The size limit, in the same format as an instance's memory; it can be changed while the instance runs. A tmpfs requires a size, which counts as memory. A container's root disk can have one on btrfs or with project quotas, and the image counts towards it; default unlimited. A virtual machine's root disk can have one in any pool, default 10GiB, and can only grow. LXD: size.
   */
  size?: string | undefined;
  /**
   * The boot order of a virtual machine's root disk and its block and iso volumes: highest first, and the root disk first among equals. Default 0; no effect on containers. LXD: boot.priority.
   */
  bootPriority?: number | undefined;
  /**
   * The read limit of the root disk per second: bytes, in the same format as memory, or "200iops". LXD: limits.read.
   */
  readLimit?: string | undefined;
  /**
   * The write limit of the root disk, in the same format. LXD: limits.write.
   */
  writeLimit?: string | undefined;
  /**
   * The mode of a tmpfs, in octal, such as "1777". Default 0755.
   */
  mode?: string | undefined;
  /**
   * The owner of a tmpfs in the instance. Default 0.
   */
  uid?: number | undefined;
  /**
   * The group of a tmpfs in the instance. Default 0.
   */
  gid?: number | undefined;
  /**
   * Mounts the disk read-only. Default false. LXD: readonly.
   */
  readOnly?: boolean | undefined;
  /**
   * With rslave, later mounts below the host directory also appear in the instance. Mounts never propagate to the host. Default private. LXD: propagation.
   */
  propagation?: ('private' | 'rslave') | undefined;
  /**
   * Includes the mounts below the host directory. Default false. LXD: recursive.
   */
  recursive?: boolean | undefined;
  /**
   * With false, the instance starts even if the host directory is missing, and gets it at a later start. Default true. LXD: required.
   */
  required?: boolean | undefined;
  /**
   * Maps file owners so that they are the same in the instance as on the host; root in the instance then creates files owned by the host's root. Default false: the files appear owned by nobody, and the instance has only the permissions of "other". LXD: shift.
   */
  shifted?: boolean | undefined;
  /**
   * The StoragePool of the disk. Required for the root disk. LXD: pool.
   */
  pool?: string | undefined;
}
/**
 * For type proxy: forwards connections between the host and the instance.
 */
export interface InstanceDeviceProxy {
  /**
   * The listen address: tcp:ADDRESS:PORT, udp:ADDRESS:PORT, unix:PATH or unix:@NAME, with an IPv6 address in brackets. PORT may be FIRST-LAST, up to 256 ports. LXD: listen.
   */
  listen: string;
  /**
   * The address to connect to, in the same format. In a container, 0.0.0.0 stands for its NIC's address, and clients do not count as local; with 127.0.0.1 they do. LXD: connect.
   */
  connect: string;
  /**
   * Forwards traffic from other hosts with kernel NAT, so that the instance sees the client's address. connect must be the ipv4Address or ipv6Address of one of the instance's NICs, or 0.0.0.0 or [::] for the first of those. Default false. LXD: nat.
   */
  nat?: boolean | undefined;
  /**
   * Sends the client's address at the start of each connection (PROXY protocol, version 1). Default false. LXD: proxy_protocol.
   */
  proxyProtocol?: boolean | undefined;
  /**
   * The mode of the listening socket, in octal. Default 0755. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The side on which the proxy listens; it connects on the other. Default host. The host-side address requires a grant in hostAccess of the Cluster. LXD: bind.
   */
  bind?: ('host' | 'instance') | undefined;
}
/**
 * For type gpu: every GPU of the host that matches all fields here and that hostAccess of the Cluster grants. At least one must match.
 */
export interface InstanceDeviceGpu {
  /**
   * The PCI address, such as "0000:01:00.0". LXD: pci.
   */
  pci?: string | undefined;
  /**
   * The vendor ID: four lower-case hexadecimal digits. LXD: vendorid.
   */
  vendorId?: string | undefined;
  /**
   * The product ID: four lower-case hexadecimal digits. LXD: productid.
   */
  productId?: string | undefined;
  /**
   * The mode of the device nodes, in octal. Default 0660. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The owner of the device nodes in the instance. Default 0. LXD: uid.
   */
  uid?: number | undefined;
  /**
   * The group of the device nodes in the instance. Default 0. LXD: gid.
   */
  gid?: number | undefined;
}
/**
 * For type usb: every USB device of the host that matches all fields here and that hostAccess of the Cluster grants, including devices that are plugged in later.
 */
export interface InstanceDeviceUsb {
  /**
   * The vendor ID: four lower-case hexadecimal digits. LXD: vendorid.
   */
  vendorId?: string | undefined;
  /**
   * The product ID: four lower-case hexadecimal digits. LXD: productid.
   */
  productId?: string | undefined;
  /**
   * The serial number. LXD: serial.
   */
  serial?: string | undefined;
  /**
   * Delays the start of the instance until a matching device is present. Default false. LXD: required.
   */
  required?: boolean | undefined;
  /**
   * The mode of the device nodes, in octal. Default 0660. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The owner of the device nodes in the instance. Default 0. LXD: uid.
   */
  uid?: number | undefined;
  /**
   * The group of the device nodes in the instance. Default 0. LXD: gid.
   */
  gid?: number | undefined;
}
/**
 * For type pci: passes a host device that is bound to vfio-pci through to a virtual machine. Requires a grant in hostAccess of the Cluster.
 */
export interface InstanceDevicePci {
  /**
   * Such as "0000:01:00.0". LXD: address.
   */
  address: string;
}
/**
 * For type tpm: an emulated TPM 2.0, whose state is stored with the root disk. For a container, it requires a grant in hostAccess of the Cluster.
 */
export interface InstanceDeviceTpm {
  /**
   * The device path in a container. Default /dev/tpm0. LXD: path.
   */
  path?: string | undefined;
  /**
   * The resource manager's path in a container. Default /dev/tpmrm0. LXD: pathrm.
   */
  resourceManagerPath?: string | undefined;
}
/**
 * For the types unix-char and unix-block.
 */
export interface InstanceDeviceUnixDevice {
  /**
   * With the source /dev/zfs: a ZFS dataset on the host, in which the container's root may create, mount and snapshot datasets. Requires a grant in hostAccess of the Cluster. LXD: zfs.delegate.
   */
  dataset?: string | undefined;
  /**
   * The host device, such as /dev/ttyUSB0. Requires a grant in hostAccess of the Cluster. LXD: source.
   */
  source: string;
  /**
   * The path in the instance. Default: the same as on the host. LXD: path.
   */
  path?: string | undefined;
  /**
   * With false, the instance starts without the device, and the node is added and removed together with the host's. Default true. LXD: required.
   */
  required?: boolean | undefined;
  /**
   * The mode of the node, in octal. Default 0660. LXD: mode.
   */
  mode?: string | undefined;
  /**
   * The owner of the node in the instance. Default 0. LXD: uid.
   */
  uid?: number | undefined;
  /**
   * The group of the node in the instance. Default 0. LXD: gid.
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
   * The interface name in the instance, at most 15 characters. Default: the device's name. LXD: name.
   */
  name?: string | undefined;
  /**
   * The MAC address, in lower case. Default: a stable address derived from the instance. LXD: hwaddr.
   */
  hwaddr?: string | undefined;
  /**
   * The MTU, in bytes. Default: the network's. LXD: mtu.
   */
  mtu?: number | undefined;
  /**
   * Blocks traffic on the bridge between this NIC and other isolated NICs. Default false. LXD: security.port_isolation.
   */
  isolated?: boolean | undefined;
  /**
   * NetworkACLs in the same namespace that apply to this NIC, in addition to those that select the instance. While one is missing, all traffic is dropped. LXD: security.acls.
   *
   * @maxItems 16
   */
  acls?: string[] | undefined;
  /**
   * The VLAN on the Network's parent interface. Requires a grant in the Network. Default: the Network's VLAN. LXD: vlan.
   */
  vlan?: number | undefined;
  /**
   * Additional VLANs, whose frames are sent and received tagged, on a Network of type host-bridge. Requires grants in the Network. LXD: vlan.tagged.
   *
   * @maxItems 64
   */
  taggedVlans?: number[] | undefined;
  /**
   * The length of the transmit queue, in packets. Default 1000. LXD: queue.tx.length.
   */
  queueLength?: number | undefined;
  /**
   * An alternative name for the host side of a container's NIC. It must begin with "veth", so that it cannot be confused with a host interface. LXD: host_name.
   */
  hostName?: string | undefined;
  /**
   * The priority of the NIC's packets in the host's queues. Requires a grant in the Network. LXD: limits.priority.
   */
  priority?: number | undefined;
  /**
   * IPv4 subnets that the host routes to the NIC, and that it may use as source addresses. Requires grants in the Network. LXD: ipv4.routes.
   *
   * @maxItems 16
   */
  ipv4Routes?: string[] | undefined;
  /**
   * IPv6 subnets that the host routes to the NIC, and that it may use as source addresses. Requires grants in the Network. LXD: ipv6.routes.
   *
   * @maxItems 16
   */
  ipv6Routes?: string[] | undefined;
  /**
   * The ingress rate limit in bits per second, such as 100Mbit. Excess traffic is dropped. Default: no limit. LXD: limits.ingress.
   */
  ingressLimit?: string | undefined;
  /**
   * The egress rate limit, in the same format. Both count as at most 100Gbit. LXD: limits.egress.
   */
  egressLimit?: string | undefined;
  /**
   * A reserved IPv4 address in the network's subnet, assigned by DHCP. LXD: ipv4.address.
   */
  ipv4Address?: string | undefined;
  /**
   * A reserved IPv6 address in the network's subnet, assigned by DHCPv6. LXD: ipv6.address.
   */
  ipv6Address?: string | undefined;
}
/**
 * What the controllers and the member report.
 */
export interface InstanceStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The effective type, container or virtual-machine, also if the spec omits it.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * The member that the instance is placed on. Set by the controller; it changes only when the instance moves.
   */
  member?: string | undefined;
  placement?: InstanceStatusPlacement | undefined;
  /**
   * Internal. Incremented each time the instance is assigned to a member. A member that knows only an older epoch must not start the instance, so that it never runs twice.
   */
  epoch?: number | undefined;
  move?: InstanceStatusMove | undefined;
  /**
   * Internal. The value of spec.placement.clusterGroup when it was last satisfied. The instance does not move when its member leaves that group.
   */
  clusterGroup?: string | undefined;
  live?: InstanceStatusLive | undefined;
  lastMove?: InstanceStatusLastMove | undefined;
  /**
   * Internal. The epoch of the last successful move. Members delete the copies that moves of earlier epochs left behind.
   */
  arrivedEpoch?: number | undefined;
  /**
   * The name of the instance whose disk this one took over.
   */
  renamedFrom?: string | undefined;
  /**
   * Internal. The MAC and IP addresses that its NICs reserve and that no other instance may take, each as NETWORK/ADDRESS.
   */
  heldAddresses?: string[] | undefined;
  /**
   * The NetworkACLs that apply to its NICs, including those of their networks.
   */
  acls?: string[] | undefined;
  /**
   * Internal. The IP addresses that its member has assigned to its NICs, also by DHCP or SLAAC. No other instance may reserve them. Unlike addresses, the guest cannot influence them.
   */
  assignedAddresses?: InstanceStatusAssignedAddress[] | undefined;
  /**
   * Internal. The profiles that did not exist when a user who may not get all Secrets and ConfigMaps named them.
   */
  profileLimits?: InstanceStatusProfileLimit[] | undefined;
  /**
   * The user who created it with spec.renamedFrom. The audit log has the deletion of the former instance under that user.
   */
  requestedBy?: string | undefined;
  renamedTo?: InstanceStatusRenamedTo | undefined;
  /**
   * Internal. Identifies the last rebuild.
   */
  rebuilt?: string | undefined;
  /**
   * The instance's state. Pending: waiting for its image, pool, network or a member. Preparing: its disk is being created. Stopped, Starting, Running, Stopping and Frozen have their usual meanings. Error: its member is retrying; the conditions show what is wrong. Unknown: its member is offline; pid, startedAt and addresses are the last reported values.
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
   * Internal. Changes whenever a standby copy or a cluster's backup takes the place of the disk, so that a VM gets a new generation ID.
   */
  setBackID?: string | undefined;
  /**
   * Internal. The last epoch that began from a standby copy. A member's disk from an earlier epoch may have newer writes, and is kept until an operator discards it.
   */
  setBackEpoch?: number | undefined;
  healed?: InstanceStatusHealed | undefined;
  standby?: InstanceStatusStandby | undefined;
  /**
   * The process ID of the instance's init on the host. Absent while it is not running.
   */
  pid?: number | undefined;
  runsWith?: InstanceStatusRunsWith | undefined;
  livenessFailure?: InstanceStatusLivenessFailure | undefined;
  /**
   * True while a shutdown of the cluster keeps it stopped.
   */
  heldForShutdown?: boolean | undefined;
  hostBoot?: InstanceStatusHostBoot | undefined;
  autostart?: InstanceStatusAutostart | undefined;
  exit?: InstanceStatusExit | undefined;
  /**
   * Of an ephemeral instance. Started: its next stop deletes it. Ended: it has stopped, and is deleted next.
   */
  ephemeral?: ('Started' | 'Ended') | undefined;
  /**
   * When the instance last started. Absent while it is not running.
   */
  startedAt?: string | undefined;
  /**
   * The addresses of the instance's interfaces, except loopback and link-local ones, IPv4 first. At most 32; addresses on its networks come before others.
   */
  addresses?: InstanceStatusAddress[] | undefined;
  evacuation?: InstanceStatusEvacuation | undefined;
  spareDisk?: InstanceStatusSpareDisk | undefined;
  /**
   * The StoragePool of the root disk, if it is a shared pool.
   */
  sharedPool?: string | undefined;
  /**
   * True if the VM's root disk is a raw volume of its pool, and not a file. In a shared pool, only such a VM can move live.
   */
  rawDisk?: boolean | undefined;
  deletion?: InstanceStatusDeletion | undefined;
  recovery?: InstanceStatusRecovery | undefined;
  /**
   * Internal. It is Preparing, but its member is not working on its disk.
   */
  awaitsDefinition?: boolean | undefined;
  /**
   * The digest of the image that the instance was actually created from; "none" for a VM that started empty.
   */
  imageDigest?: string | undefined;
  swap?: InstanceStatusSwap | undefined;
  /**
   * Since when the disk has been in use. Absent if that is the creation of this object.
   */
  diskSince?: string | undefined;
  /**
   * Identifies the current content of the root disk. It changes with each restore or rebuild. An Operation that erases the disk must name it.
   */
  diskID?: string | undefined;
  claim?: InstanceStatusClaim | undefined;
  operation?: InstanceStatusOperation | undefined;
  /**
   * Internal. No longer written.
   */
  pastRequests?: string[] | undefined;
  restored?: InstanceStatusRestored | undefined;
  byteProgress?: InstanceStatusByteProgress | undefined;
  /**
   * The controller sets Resolved (everything that the instance refers to exists) and Placed (it has a member). The member sets Prepared (its disk exists), Running, and Ready (it matches its spec: stopped, or running with an address on every network). It also sets Serving: the instance runs, is reachable on its networks and passes its readiness checks, even if its spec is not carried out yet. While the instance has no member, Ready explains why. While its member is offline, Running, Serving and Ready are Unknown. From feature level 6, Degraded is present while a running instance has had an OOM kill in the last hour, waits for memory, has a nearly full disk or volume, or has lost lxcfs. OverSize is present if the files of a restored or resized root disk leave no space within its size. StandbyFresh, Healable and Survivable report the protection that it asks for. SnapshotsTaken is present, and false, while its last scheduled snapshot is missing.
   */
  conditions?: Condition[] | undefined;
}
/**
 * Why the member was chosen, or why none is suitable, as "muster explain placement" shows. Absent if no choice was made.
 */
export interface InstanceStatusPlacement {
  /**
   * The member that was chosen.
   */
  member?: string | undefined;
  /**
   * The other members, in the order in which they were eliminated.
   */
  passedOver?: InstanceStatusPlacementPassedOver[] | undefined;
}
/**
 * Members that were eliminated for the same reason.
 */
export interface InstanceStatusPlacementPassedOver {
  /**
   * The reason.
   */
  reason: string;
  /**
   * Whether they were suitable, but another member was preferred.
   */
  suitable: boolean;
  /**
   * The first 32 of them.
   */
  members: string[];
  /**
   * Their number.
   */
  count: number;
}
/**
 * The move in progress. A controller requests a move by writing to and reason, and cancels it by removing this field before the phase Starting.
 */
export interface InstanceStatusMove {
  /**
   * The target member.
   */
  to: string;
  /**
   * The source member.
   */
  from?: string | undefined;
  /**
   * What requested the move. Requested means spec.placement.
   */
  reason: 'Requested' | 'Evacuation' | 'Restore' | 'Rebalance';
  /**
   * Whether this is a live move of a virtual machine. If so, nothing stops in the phase Stopping, and disk and memory are transferred in Finishing. Set by the controller.
   */
  live?: boolean | undefined;
  /**
   * The StorageVolumes that move with the instance, because no other instance uses them. Set by the controller.
   */
  volumes?: InstanceStatusMoveVolume[] | undefined;
  /**
   * The instance's StorageVolumes in shared pools, which follow without being copied. Set by the controller.
   */
  sharedVolumes?: string[] | undefined;
  /**
   * The StoragePool that the root disk is copied to, if it moves into or out of a shared pool. Set by the controller.
   */
  pool?: string | undefined;
  /**
   * Whether the instance is stopped first, instead of being copied while it runs.
   */
  cold?: boolean | undefined;
  /**
   * Pending: waiting for an offline member. Copying: the target fetches the disk while the instance runs. Stopping: the source shuts the instance down. Finishing: the target fetches the rest. Copied: the target has all data. Starting: the instance belongs to the target, and the source keeps its copy until it runs there. Failed: a host aborted the move.
   */
  phase?: ('Pending' | 'Copying' | 'Stopping' | 'Finishing' | 'Copied' | 'Starting' | 'Failed') | undefined;
  /**
   * Internal. Changes each time the move begins, or resumes after a wait.
   */
  attempt?: string | undefined;
  /**
   * When it began.
   */
  startedAt?: string | undefined;
  /**
   * When the instance was handed over. The target has 30 seconds to start it before another move may begin.
   */
  handedOverAt?: string | undefined;
  /**
   * The progress of the phase, or what blocks it.
   */
  message?: string | undefined;
  byteProgress?: InstanceStatusMoveByteProgress | undefined;
}
/**
 * A volume, as it was when the move began.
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
 * Internal. The member's report on the last live move between clusters.
 */
export interface InstanceStatusLive {
  /**
   * The spec.hold of that move.
   */
  run: string;
  /**
   * For the original: Offered, then Ended, during the pause in which it was sent. For the copy: Receiving, then Received and frozen. Failed is final for both.
   */
  state: 'Offered' | 'Ended' | 'Receiving' | 'Received' | 'Failed';
  /**
   * The progress, or what went wrong.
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
   * The target member.
   */
  to: string;
  /**
   * The source member.
   */
  from?: string | undefined;
  /**
   * What requested the move.
   */
  reason: 'Requested' | 'Evacuation' | 'Restore' | 'Rebalance';
  /**
   * The result.
   */
  result: 'Moved' | 'Cancelled' | 'Failed';
  /**
   * Why it was cancelled or failed.
   */
  message?: string | undefined;
  /**
   * The metadata.generation when the move ended.
   */
  generation?: number | undefined;
  /**
   * When it ended.
   */
  endedAt: string;
}
/**
 * One address.
 */
export interface InstanceStatusAssignedAddress {
  /**
   * A network and an address, such as lan/10.0.0.5.
   */
  address: string;
  /**
   * When it was first reported.
   */
  since: string;
}
/**
 * Internal. The instance that is taking over this one's disk. This one no longer runs, and is deleted next.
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
 * Internal. Present while the instance is healable. Its member may run it only while it keeps renewing this lease.
 */
export interface InstanceStatusRunLease {
  /**
   * The epoch that the lease is for. It is invalid in any other epoch.
   */
  epoch: number;
  /**
   * What stops the instance when the lease expires, as reported by the member. Guard: a process separate from musterd. Watchdog: the same, and a host reset if that process fails. Absent: nothing does.
   */
  heldBy?: ('Guard' | 'Watchdog') | undefined;
  /**
   * The lease came with a handover, and the member has not claimed it yet. Until then, the member does not run the instance.
   */
  unclaimed?: boolean | undefined;
  /**
   * While this is set, the lease cannot be renewed. Each revocation has a unique value.
   */
  revocation?: string | undefined;
}
/**
 * The last time that the instance was assigned to another member because its member had failed.
 */
export interface InstanceStatusHealed {
  /**
   * The name of the failed member at that time.
   */
  from: string;
  /**
   * The epoch that began with the healing.
   */
  epoch: number;
  /**
   * When the instance was assigned to the other member.
   */
  at: string;
  /**
   * The disk that the instance continued with. Image, the default: a new disk. Shared: its own, in a shared pool. Standby: its standby copy. Source: the disk that it had left on the source of a move. In the last two cases, the failed member keeps the disk that the instance ran on, as a stray.
   */
  disk?: ('Image' | 'Shared' | 'Standby' | 'Source') | undefined;
  /**
   * Internal. The member has turned the standby copy into the disk, and never does so again.
   */
  promoted?: boolean | undefined;
  /**
   * The point in time of the standby copy.
   */
  copiedAt?: string | undefined;
}
/**
 * The standby copy. The StandbyFresh condition reports whether it is recent enough.
 */
export interface InstanceStatusStandby {
  /**
   * The member that keeps it.
   */
  member: string;
  /**
   * The StoragePool of the root disk on that member.
   */
  pool: string;
  /**
   * How much of the next copy has arrived, and the time left. Absent unless that takes over five seconds.
   */
  progress?: string | undefined;
  former?: InstanceStatusStandbyFormer | undefined;
  /**
   * Internal. When the controllers asked the copy's member to look for it, until that member has answered.
   */
  check?: string | undefined;
  /**
   * Why that member could not fetch the next copy.
   */
  message?: string | undefined;
  copy?: InstanceStatusStandbyCopy | undefined;
  next?: InstanceStatusStandbyNext | undefined;
}
/**
 * Internal. The location of the last complete copy, until the new member has its first.
 */
export interface InstanceStatusStandbyFormer {
  /**
   * The member that kept it before.
   */
  member: string;
  /**
   * The StoragePool of the root disk on that member.
   */
  pool: string;
}
/**
 * The last complete copy.
 */
export interface InstanceStatusStandbyCopy {
  /**
   * The sequence number of the copy.
   */
  serial: number;
  /**
   * The copy contains all writes up to this time.
   */
  at: string;
  /**
   * When its member last found all its disks. A copy that was not seen for 15 minutes does not count.
   */
  seenAt?: string | undefined;
  /**
   * The request of the cluster's shutdown for which this copy was made, until the instance runs again.
   */
  shutdown?: string | undefined;
  capture?: InstanceStatusStandbyCopyCapture | undefined;
  /**
   * Internal. Identifies the last restore and rebuild of the root disk before the copy. Absent if there was none.
   */
  lineage?: string | undefined;
  /**
   * The StorageVolumes in the copy, in addition to the root disk.
   */
  volumes?: InstanceStatusStandbyCopyVolume[] | undefined;
}
/**
 * How its disks were captured.
 */
export interface InstanceStatusStandbyCopyCapture {
  /**
   * Instant: its disks are as they were at one instant. Hooks: the same, after the command in spec.backup.before. Torn: the instance ran again before the copy ended. Unknown, or absent: this was not recorded.
   */
  consistency?: ('Hooks' | 'Instant' | 'Torn' | 'Unknown') | undefined;
  /**
   * The writable volumes that were attached, but were not captured at that instant.
   *
   * @maxItems 1000
   */
  missingVolumes?: string[] | undefined;
}
/**
 * One entry.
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
   * Internal. Identifies the volume's last restore before the copy. Absent if there was none.
   */
  lineage?: string | undefined;
}
/**
 * Internal. The copy in progress.
 */
export interface InstanceStatusStandbyNext {
  /**
   * The sequence number of the copy.
   */
  serial: number;
  /**
   * The copy contains all writes up to this time.
   */
  at: string;
  /**
   * The request of the cluster's shutdown for which this copy was made, until the instance runs again.
   */
  shutdown?: string | undefined;
  /**
   * Internal. Identifies the last restore and rebuild of the root disk before the copy. Absent if there was none.
   */
  lineage?: string | undefined;
  /**
   * The StorageVolumes in the copy, in addition to the root disk.
   */
  volumes?: InstanceStatusStandbyNextVolume[] | undefined;
}
/**
 * The limits of the running instance. If they are higher than those in its spec, quotas and placement count these. Absent while it is not running.
 */
export interface InstanceStatusRunsWith {
  /**
   * The CPU limit.
   */
  cpus?: number | undefined;
  /**
   * The memory limit.
   */
  memoryBytes?: number | undefined;
}
/**
 * The last time that spec.liveness restarted the instance.
 */
export interface InstanceStatusLivenessFailure {
  /**
   * When the run that failed had started.
   */
  startedAt: string;
  /**
   * When the probe reached its failure threshold.
   */
  failedAt: string;
  /**
   * How the probe failed.
   */
  message: string;
  /**
   * The number of restarts that the probe has caused.
   */
  restarts: number;
}
/**
 * Internal. The boot of its host that was last seen, if it has boot.autostart or is ephemeral.
 */
export interface InstanceStatusHostBoot {
  /**
   * Identifies the boot.
   */
  id: string;
  /**
   * The epoch in which it was seen. In another epoch, the instance has another host.
   */
  epoch: number;
}
/**
 * Present while boot.autostart overrides spec.running: from a boot of its host until the instance is started or stopped, or spec.running changes.
 */
export interface InstanceStatusAutostart {
  /**
   * Whether the instance should run.
   */
  running: boolean;
  /**
   * Identifies that boot. The annotation muster.dev/ignore-autostart with this value ends the override.
   */
  bootID: string;
}
/**
 * The exit after which boot.restartPolicy left the instance stopped, or that ended an ephemeral one. Absent once it runs again.
 */
export interface InstanceStatusExit {
  /**
   * Identifies the exit. The annotation muster.dev/ignore-exit with this value starts the instance again.
   */
  id: string;
  /**
   * The exit code of a container, or 128 plus the signal that killed it. Absent if it is not known.
   */
  code?: number | undefined;
  /**
   * The exit no longer keeps the instance stopped, because it was started or stopped since.
   */
  released?: boolean | undefined;
}
/**
 * One address.
 */
export interface InstanceStatusAddress {
  /**
   * The interface name in the instance.
   */
  interface: string;
  /**
   * The name that a VM's guest gives the interface, such as enp5s0, if that differs.
   */
  guestInterface?: string | undefined;
  /**
   * inet for IPv4, inet6 for IPv6.
   */
  family: 'inet' | 'inet6';
  /**
   * The address, without a prefix length.
   */
  address: string;
  /**
   * The Network that the interface is attached to.
   */
  network?: string | undefined;
}
/**
 * Present from the evacuation or eviction of the instance until it is back in service on its original member.
 */
export interface InstanceStatusEvacuation {
  /**
   * The member that the instance returns to, even if it was evacuated again since. LXD: volatile.evacuate.origin.
   */
  from: string;
  /**
   * The members that kubectl drain has evicted the instance from. It avoids each of them while that member is cordoned.
   */
  evictedFrom?: string[] | undefined;
  /**
   * The status.epoch that hold and attempts refer to. They no longer apply once the instance is on another member.
   */
  epoch?: number | undefined;
  /**
   * The member must shut the instance down (Stop), stop it with its memory state (Save) or kill it (Kill), and keep it stopped regardless of the spec.
   */
  hold?: ('Stop' | 'Save' | 'Kill') | undefined;
  /**
   * Why it is held.
   */
  message?: string | undefined;
  /**
   * The number of moves that were started. After three failures, the instance stays where it is.
   */
  attempts?: number | undefined;
}
/**
 * Internal. A second copy of the root disk, which a move is creating or has left in a shared pool. While this is set, only one member writes or deletes the copy.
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
 * Set by the API server when it is deleted while the cluster has a trash.
 */
export interface InstanceStatusDeletion {
  /**
   * The user who deleted it.
   */
  by?: string | undefined;
  /**
   * True if its disk skips the trash.
   */
  purge?: boolean | undefined;
}
/**
 * Internal. Set by "muster backup restore": if the root disk is missing, it is recreated from this backup. An existing disk is never changed. The member removes this field once it has a disk.
 */
export interface InstanceStatusRecovery {
  /**
   * The name of the backup, for display.
   */
  backup: string;
  /**
   * The digest of the disk in the backup, which is transferred to the member like the content of an Image.
   */
  digest: string;
}
/**
 * Internal. A restore is exchanging the disk with that of a TrashItem.
 */
export interface InstanceStatusSwap {
  /**
   * The spec.group of the item that the former disk becomes.
   */
  id: string;
  /**
   * The name of the item's disk in its pool.
   */
  disk: string;
  /**
   * That pool.
   */
  pool: string;
  /**
   * The Member that has it. Absent in a shared pool.
   */
  member?: string | undefined;
  /**
   * Its size limit.
   */
  sizeBytes?: number | undefined;
  /**
   * The Member that has the former disk, if that is another one.
   */
  from?: string | undefined;
  /**
   * The user who requested it.
   */
  by?: string | undefined;
  /**
   * The status.imageDigest of the former disk.
   */
  formerImageDigest?: string | undefined;
  /**
   * The status.diskSince of the former disk.
   */
  formerSince?: string | undefined;
  /**
   * What the member has done.
   */
  phase: 'Requested' | 'Done' | 'Failed';
}
/**
 * The disruption that is under way. An instance has one at a time: others wait for it, or are refused with its holder. Only deletion and healing do not wait.
 */
export interface InstanceStatusClaim {
  /**
   * What is being done. Overwrite is the restore of a backup in place. ReplaceDisk is a change of pool, an automatic rebuild or the recovery of a lost disk.
   */
  action:
    | 'Delete'
    | 'Overwrite'
    | 'Heal'
    | 'Move'
    | 'Evacuate'
    | 'Rename'
    | 'Transfer'
    | 'Restart'
    | 'Restore'
    | 'Rebuild'
    | 'ReplaceDisk';
  /**
   * Who holds the claim, for display.
   */
  holder: string;
  /**
   * Internal. The uid of the BackupRestore that holds the claim.
   */
  uid?: string | undefined;
  /**
   * Whether the instance is kept stopped, regardless of spec.running.
   */
  keepsStopped?: boolean | undefined;
  /**
   * When the claim was taken.
   */
  since?: string | undefined;
  /**
   * When the disruption is given up. Absent for one that must not be abandoned, such as a Transfer that may have started the instance elsewhere, and for disk work, which fails by its member's own timeouts.
   */
  deadline?: string | undefined;
}
/**
 * Internal. The Operation that the member has to carry out now. The member sets phase.
 */
export interface InstanceStatusOperation {
  /**
   * Its name.
   */
  name: string;
  /**
   * Its uid.
   */
  uid: string;
  /**
   * Its action.
   */
  action: 'Restart' | 'Restore' | 'Rebuild';
  /**
   * The disk to replace.
   */
  diskID?: string | undefined;
  /**
   * The snapshot to restore.
   */
  snapshot?: string | undefined;
  /**
   * The image to rebuild from.
   */
  image?: string | undefined;
  /**
   * The value that spec.image gets back if the rebuild does not happen.
   */
  formerImage?: string | undefined;
  /**
   * The run to end, as PID@STARTED.
   */
  run?: string | undefined;
  /**
   * Whether to kill that run.
   */
  force?: boolean | undefined;
  /**
   * The progress of a disk replacement. The member reports Started before it changes anything.
   */
  phase?: ('Waiting' | 'Blocked' | 'Started' | 'Done') | undefined;
}
/**
 * The last restore, by an Operation or a Transfer.
 */
export interface InstanceStatusRestored {
  /**
   * The name of the Snapshot.
   */
  snapshot: string;
  /**
   * The value of spec.restore.request at that time.
   */
  request?: string | undefined;
}
export type InstancePlacementAffinityLabelSelector = InstancePlacementMemberAffinityLabelSelector;
export type InstancePlacementAntiAffinity = InstancePlacementAffinity;
export type InstancePlacementTopologySpreadConstraintLabelSelector =
  InstancePlacementMemberAffinityLabelSelector;
export type InstanceCloudInitVendorDataFrom = InstanceCloudInitUserDataFrom;
export type InstanceCloudInitNetworkConfigFrom = InstanceCloudInitUserDataFrom;
export type InstanceCloudInitSshKeyValueFrom = InstanceCloudInitUserDataFrom;
export type InstanceEnvValueFrom = InstanceCloudInitUserDataFrom;
export type InstanceFileSecretRef = InstanceEnvFromSecretRef;
export type InstanceFileConfigMapRef = InstanceEnvFromConfigMapRef;
export type InstanceStatusMoveByteProgress = BackupRestoreStatusByteProgress;
export type InstanceStatusProfileLimit = InstanceSetStatusProfileLimit;
export type InstanceStatusStandbyNextVolume = InstanceStatusStandbyCopyVolume;
export type InstanceStatusByteProgress = BackupRestoreStatusByteProgress;
