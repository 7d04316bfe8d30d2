// generated from crds/profile.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Settings that several instances share. A change reaches every instance that builds on it: at once where that is possible, otherwise when the instance is started the next time.
 */
export interface Profile {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ProfileSpec;
  status?: ProfileStatus | undefined;
}
/**
 * The settings.
 */
export interface ProfileSpec {
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * What happens to the instance when its member is evacuated. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate: stopped, then moved. stop: shut down until the member is restored. force-stop: the same, but killed. auto, the default: refresh-migrate, or stop if it has devices of its member. What no other member can take is stopped. live-migrate: a virtual machine with migration.stateful keeps running, as with auto; others move as with refresh-migrate. stateful-stop: as stop, but a virtual machine keeps its memory. LXD: cluster.evacuate.
   */
  evacuation?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
  resources?: ProfileResources | undefined;
  cloudInit?: ProfileCloudInit | undefined;
  readiness?: ProfileReadiness | undefined;
  boot?: ProfileBoot | undefined;
  security?: ProfileSecurity | undefined;
  migration?: ProfileMigration | undefined;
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
        [k: string]: ProfileDevice;
      }
    | undefined;
}
/**
 * How much of its member it may use.
 */
export interface ProfileResources {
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
export interface ProfileCloudInit {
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
export interface ProfileReadiness {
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
export interface ProfileBoot {
  /**
   * When the member starts, those with a higher number start first; default 0. Those of one number start together. LXD: boot.autostart.priority.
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
export interface ProfileSecurity {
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
export interface ProfileMigration {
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
export interface ProfileDevice {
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
  disk?: ProfileDeviceDisk | undefined;
  proxy?: ProfileDeviceProxy | undefined;
  gpu?: ProfileDeviceGpu | undefined;
  usb?: ProfileDeviceUsb | undefined;
  pci?: ProfileDevicePci | undefined;
  tpm?: ProfileDeviceTpm | undefined;
  unixDevice?: ProfileDeviceUnixDevice | undefined;
  nic?: ProfileDeviceNic | undefined;
}
/**
 * For type disk. Every instance needs one with path "/", its root disk.
 */
export interface ProfileDeviceDisk {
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
export interface ProfileDeviceProxy {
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
export interface ProfileDeviceGpu {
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
export interface ProfileDeviceUsb {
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
export interface ProfileDevicePci {
  /**
   * Such as "0000:01:00.0". LXD: address.
   */
  address: string;
}
/**
 * For type tpm: an emulated TPM 2.0, whose state is kept with the root disk. For a container the hostAccess of the Cluster has to allow it.
 */
export interface ProfileDeviceTpm {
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
export interface ProfileDeviceUnixDevice {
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
export interface ProfileDeviceNic {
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
 * What the controllers report.
 */
export interface ProfileStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * How many instances build on it.
   */
  usedByCount?: number | undefined;
  /**
   * Resolved is True when the pools and networks that it names exist; InUse while an instance builds on it. Each condition has one owner and says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
