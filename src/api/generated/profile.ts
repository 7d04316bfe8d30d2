// generated from crds/profile.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Settings that several instances share. A change applies to every instance that uses the profile: immediately if possible, otherwise at the instance's next start.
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
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * What happens to the instance when its member is evacuated. auto, the default: refresh-migrate, or stop if it uses host devices. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate: stopped, then moved. live-migrate: a virtual machine with migration.stateful keeps running, as with auto; others use refresh-migrate. stop: shut down until the member is restored. force-stop: the same, but killed. stateful-stop: like stop, but a virtual machine saves its memory state. An instance that no other member can take is stopped. LXD: cluster.evacuate.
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
        [k: string]: ProfileDevice;
      }
    | undefined;
}
/**
 * Resource limits.
 */
export interface ProfileResources {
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
   * The memory limit: a number with Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (powers of 1000), and an optional B: "512Mi", "512MiB", "2GB". Default: all of the host's memory, or 1GiB for a virtual machine. LXD: limits.memory.
   */
  memory?: string | undefined;
  /**
   * A soft memory limit, in the same format as memory. Above it, the instance is throttled and its memory is reclaimed. Default: none. LXD: limits.memory with limits.memory.enforce=soft.
   */
  softMemory?: string | undefined;
  /**
   * Backs a virtual machine's memory with the host's huge pages. Default false; no effect on containers. Requires a grant in hostAccess of the Cluster. LXD: limits.memory.hugepages.
   */
  hugePages?: boolean | undefined;
  /**
   * The swap limit, in addition to memory and in the same format; 0 for none. Default: all of the host's swap. Requires a memory limit. LXD: limits.memory.swap, where false is 0.
   */
  swap?: string | undefined;
  /**
   * The maximum number of processes and threads. Default: a quarter of the limit for all instances on the member, at most 16384. LXD: limits.processes.
   */
  processes?: number | undefined;
}
/**
 * The seed that cloud-init reads at the first boot of the instance. Anyone who can read the object can read the seed, so give passwords as hashes only. Images without cloud-init ignore it. Where cloud-init runs, the instance is Ready when it has finished without errors.
 */
export interface ProfileCloudInit {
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
}
/**
 * A readiness probe. The instance is Ready only when it succeeds; it does not affect starting or stopping.
 */
export interface ProfileReadiness {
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
 * The start order of a namespace's instances on a member, and the shutdown timeout.
 */
export interface ProfileBoot {
  /**
   * When several instances start, move or stop together, those with a higher priority start first and stop last; default 0. Instances with the same priority run in parallel. LXD: boot.autostart.priority.
   */
  priority?: number | undefined;
  /**
   * How long instances with a lower priority wait after this one has started, 0 to 3600; default 0. LXD: boot.autostart.delay.
   */
  delaySeconds?: number | undefined;
  /**
   * How long the instance may take to shut down before it is killed, 0 to 3600; default 30. LXD: boot.host_shutdown_timeout.
   */
  stopSeconds?: number | undefined;
}
/**
 * Privileges and protections.
 */
export interface ProfileSecurity {
  /**
   * Allows nested containers, including Docker. Requires a grant in hostAccess of the Cluster. Default false. LXD: security.nesting.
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
 * Settings for moves between members.
 */
export interface ProfileMigration {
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
export interface ProfileDevice {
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
   * The mount path in the instance. "/" is the root disk. A block or iso volume has none. LXD: path.
   */
  path?: string | undefined;
  /**
   * A host directory that hostAccess of the Cluster grants, or "tmpfs:" for an in-memory file system that is empty at each start. Every disk except the root disk needs a source or a volume. LXD: source.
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
export interface ProfileDeviceProxy {
  /**
   * The listen address: tcp:ADDRESS:PORT, udp:ADDRESS:PORT, unix:PATH or unix:@NAME, with an IPv6 address in brackets. PORT may be FIRST-LAST, up to 256 ports. LXD: listen.
   */
  listen: string;
  /**
   * The address to connect to, in the same format. LXD: connect.
   */
  connect: string;
  /**
   * Forwards traffic from other hosts with kernel NAT, so that the instance sees the client's address. connect must be the ipv4Address or ipv6Address of one of the instance's NICs. Default false. LXD: nat.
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
export interface ProfileDeviceGpu {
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
export interface ProfileDeviceUsb {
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
export interface ProfileDevicePci {
  /**
   * Such as "0000:01:00.0". LXD: address.
   */
  address: string;
}
/**
 * For type tpm: an emulated TPM 2.0, whose state is stored with the root disk. For a container, it requires a grant in hostAccess of the Cluster.
 */
export interface ProfileDeviceTpm {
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
export interface ProfileDeviceUnixDevice {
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
export interface ProfileDeviceNic {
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
   * An alternative name for the host side of a container's NIC. It must begin with "veth-", so that it cannot be confused with a host interface. LXD: host_name.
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
   * The egress rate limit, in the same format. LXD: limits.egress.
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
 * What the controllers report.
 */
export interface ProfileStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The number of instances that use it.
   */
  usedByCount?: number | undefined;
  /**
   * Resolved is True when the pools and networks that it refers to exist. InUse is True while an instance uses it.
   */
  conditions?: Condition[] | undefined;
}
