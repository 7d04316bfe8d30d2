import type { Network } from '../../api/generated/network.ts';
import type { NetworkHost } from '../network/driver.ts';

/**
 * Prepares one type of device on this host. It knows storage and networks but not instances, and returns an attachment
 * for any instance driver.
 */
export interface DeviceDriver<Device extends ResolvedDevice> {
  /** Called before a start or a hot-plug. Idempotent. */
  attach(device: Device, signal: AbortSignal): Promise<readonly Attachment[] | DeviceProblem>;
}

/** A problem that another object or the user must fix before the device can be attached. */
export interface DeviceProblem {
  readonly reason: string;
  readonly message: string;
}

/**
 * A device in an instance's definition. It is stored on the host and compared there, so it has plain values and
 * omits defaults.
 */
export type DeviceSpec =
  DirectorySpec | DriveSpec | NicSpec | DeviceNodeSpec | PciSpec | ProxySpec | TmpfsSpec | TpmSpec;

export interface NicSpec {
  readonly type: 'nic';
  /** The name of the host-side interface: unique on this host, and at most 15 characters. */
  readonly id: string;
  /** Name inside the instance. */
  readonly name: string;
  /** The bridge of the host-side interface. Without one, the network's script connects it: see `portScriptOf`. */
  readonly bridge?: string;
  /** The name of the network's host interface, if that differs from `bridge`. */
  readonly network?: string;
  /** The NIC has no host-side interface. The network's script moves it into the container. */
  readonly isDirect?: true;
  /** A digest of that script, so that a change reattaches the NIC. */
  readonly wiring?: string;
  readonly hwaddr: string;
  readonly mtu?: number;
  /** The NIC cannot reach other isolated ports of the bridge. */
  readonly isIsolated?: boolean;
  readonly queueLength?: number;
  /** An alternative name of the host-side interface. */
  readonly altName?: string;
  /** The network sets these routes. They are listed here so that a change reattaches the NIC, which reports any conflict. */
  readonly routes?: readonly string[];
  /** The NIC is disconnected from its network, but the guest has not completed the hot-unplug yet. */
  readonly isCutOff?: true;
}

/** A host directory. */
export interface DirectorySpec {
  readonly type: 'directory';
  readonly id: string;
  /** The mount point in the instance. */
  readonly path: string;
  /** The directory that the cluster grants. */
  readonly base: string;
  /** Relative to `base`, or `.`. Symbolic links are not followed, because users may write there. */
  readonly source: string;
  readonly isReadOnly?: boolean;
  /** Files have the same owners in the instance as on the host. */
  readonly isShifted?: boolean;
  /** Includes the mounts below the directory. */
  readonly isRecursive?: boolean;
  /** Includes mounts that the host adds later. */
  readonly followsMounts?: boolean;
  /** The command line of a FUSE server that provides the files, instead of a host directory. */
  readonly server?: readonly string[];
  /** Skipped if the host lacks the directory. */
  readonly isOptional?: boolean;
  /** The directory is no longer served, but the guest has not released its PCI device yet. The unplug is retried. */
  readonly isCutOff?: true;
}

/** A volume that a VM sees as a disk or CD. */
export interface DriveSpec {
  readonly type: 'drive';
  readonly id: string;
  /** The device's name, which the guest sees as the serial number. */
  readonly name: string;
  /** The volume's directory. */
  readonly base: string;
  readonly medium: 'block' | 'iso';
  readonly isReadOnly: boolean;
  /** Other VMs may write to it too. */
  readonly isShared: boolean;
  readonly sizeBytes?: number;
}

export interface PciSpec {
  readonly type: 'pci';
  readonly id: string;
  readonly address: string;
}

export interface TmpfsSpec {
  readonly type: 'tmpfs';
  readonly id: string;
  readonly path: string;
  readonly sizeBytes: number;
  /** By default, root owns it and the mode is 755. */
  readonly access?: { readonly mode: string; readonly uid: number; readonly gid: number };
}

/** A device node of this host. */
export interface DeviceNodeSpec {
  readonly type: 'node';
  readonly id: string;
  readonly kind: 'block' | 'char';
  readonly source: string;
  readonly path: string;
  /** In octal digits. */
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  /** The ZFS dataset that is managed through this node. */
  readonly dataset?: string;
}

/** A proxy, with addresses in the API's format: `tcp:127.0.0.1:80`. */
export interface ProxySpec {
  readonly type: 'proxy';
  readonly id: string;
  /** The side on which the proxy listens. It connects on the other side. */
  readonly side: 'host' | 'instance';
  readonly listen: string;
  readonly connect: string;
  /** It connects to the instance's own address, from one that the instance does not take for its own. */
  readonly isToNic?: boolean;
  /** Each connection starts with a PROXY protocol header. */
  readonly namesClient?: boolean;
  /** The mode of the listening socket, in octal. */
  readonly mode?: string;
  /** nftables rules that apply while the proxy listens. */
  readonly natRules?: string;
  /** The ID of the NIC whose address the NAT rules target. The field keeps its name because hosts have stored it. */
  readonly natCard?: string;
}

export interface TpmSpec {
  readonly type: 'tpm';
  readonly id: string;
  /** The name of its state file in the instance's volume. */
  readonly stateFile: string;
  readonly path: string;
  readonly resourceManagerPath: string;
}

/** A device together with the objects that it refers to. */
export type ResolvedDevice =
  ResolvedDisk | ResolvedVmDevice | ResolvedNic | ResolvedDeviceNode | ResolvedProxy | ResolvedTpm;

/** A device that the VM's driver opens itself. */
export interface ResolvedVmDevice {
  readonly type: 'machine';
  readonly spec: DriveSpec | PciSpec;
}

export interface ResolvedTpm {
  readonly type: 'tpm';
  readonly spec: TpmSpec;
}

export interface ResolvedDisk {
  readonly type: 'disk';
  readonly spec: DirectorySpec | TmpfsSpec;
}

export interface ResolvedProxy {
  readonly type: 'proxy';
  readonly spec: ProxySpec;
  /** The NIC that `natCard` identifies. */
  readonly nic?: Nic;
}

export interface ResolvedDeviceNode {
  readonly type: 'node';
  readonly spec: DeviceNodeSpec;
}

export interface ResolvedNic extends Nic {
  readonly type: 'nic';
  readonly spec: NicSpec;
}

/** A NIC's network, and the NIC's DHCP, DNS and filtering settings on it. */
export interface Nic {
  readonly network: Network;
  readonly host: NetworkHost;
}

/** A device as prepared on this host. The container driver and the VM driver each attach it in their own way. */
export type Attachment =
  | DatasetAttachment
  | DirectoryAttachment
  | NicAttachment
  | DeviceNodeAttachment
  | ProxyAttachment
  | TmpfsAttachment
  | TpmAttachment;

export interface TpmAttachment extends Omit<TpmSpec, 'type'> {
  readonly kind: 'tpm';
}

export interface DirectoryAttachment extends Pick<
  DirectorySpec,
  'followsMounts' | 'isOptional' | 'isRecursive'
> {
  readonly kind: 'directory';
  /** The FUSE server from the `DirectorySpec`, with the device's ID. */
  readonly server?: { readonly id: string; readonly words: readonly string[] };
  /** No symbolic link is followed between this and `source`. */
  readonly base: string;
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
  readonly isShifted: boolean;
}

export interface DatasetAttachment {
  readonly kind: 'dataset';
  readonly dataset: string;
}

export interface TmpfsAttachment extends Pick<TmpfsSpec, 'access'> {
  readonly kind: 'tmpfs';
  readonly target: string;
  readonly sizeBytes: number;
}

export interface ProxyAttachment extends Omit<ProxySpec, 'type'> {
  readonly kind: 'proxy';
}

export interface DeviceNodeAttachment extends Pick<DeviceNodeSpec, 'gid' | 'mode' | 'uid'> {
  readonly kind: 'node';
  readonly target: string;
  readonly isBlock: boolean;
  readonly major: number;
  readonly minor: number;
}

export interface NicAttachment extends Pick<
  NicSpec,
  'altName' | 'bridge' | 'isDirect' | 'isIsolated' | 'queueLength'
> {
  readonly kind: 'nic';
  readonly hostName: string;
  readonly name: string;
  readonly hwaddr: string;
  readonly mtu?: number;
}

/** Keyed by device ID. */
export type Attachments = Readonly<Record<string, readonly Attachment[]>>;
