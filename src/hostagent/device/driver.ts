import type { Network } from '../../api/generated/network.ts';
import type { NetworkHost } from '../network/driver.ts';

/**
 * Makes one type of device ready on this host. It knows storage and networks and no instances: what it answers can be
 * attached by whatever runs the instance.
 */
export interface DeviceDriver<Device extends ResolvedDevice> {
  /** Before a start, and before the device is plugged into what runs. Again: the same answer. */
  attach(device: Device, signal: AbortSignal): Promise<readonly Attachment[] | DeviceTrouble>;
}

/** What another object or a person has to mend before the device can be attached. */
export interface DeviceTrouble {
  readonly reason: string;
  readonly message: string;
}

/** What an instance's definition says of a device. Kept on the host's disk and compared there: plain values, defaults left out. */
export type DeviceSpec =
  DirectorySpec | DriveSpec | NicSpec | NodeSpec | PciSpec | ProxySpec | TmpfsSpec | TpmSpec;

export interface NicSpec {
  readonly type: 'nic';
  /** Unique on this host, and the name of the host's end: at most 15 characters. */
  readonly id: string;
  /** Name inside the instance. */
  readonly name: string;
  /** That the host's end is a port of. Without one, the network's script connects it: see `portScriptOf`. */
  readonly bridge?: string;
  /** The `interface` of its network, where that is not the bridge. */
  readonly network?: string;
  /** It has no end on the host: the network's script alone gives it to the container. */
  readonly isDirect?: true;
  /** Stands for what that script does, so that a change attaches the card again. */
  readonly wiring?: string;
  readonly hwaddr: string;
  readonly mtu?: number;
  /** From other ports of the bridge that are so. */
  readonly isIsolated?: boolean;
  readonly queueLength?: number;
  /** A second name of the host's end. */
  readonly altName?: string;
  /** The network sets them. They are here so that a change attaches the card again, which tells of one that cannot be had. */
  readonly routes?: readonly string[];
  /** As of a folder: the machine has lost the network, and not yet let go of the card. */
  readonly isCutOff?: true;
}

/** A folder of this host. */
export interface DirectorySpec {
  readonly type: 'directory';
  readonly id: string;
  /** Where it is inside. */
  readonly path: string;
  /** The folder that the cluster grants. */
  readonly base: string;
  /** Below it; `.` for itself. Whoever can write there may have made links of it, which are not followed. */
  readonly source: string;
  readonly isReadOnly?: boolean;
  /** Files belong inside to the same ids as on the host. */
  readonly isShifted?: boolean;
  /** With what is mounted below it. */
  readonly isRecursive?: boolean;
  /** With what the host mounts below it later. */
  readonly followsMounts?: boolean;
  /** A FUSE server with its arguments, which brings the files in place of a folder of the host. */
  readonly server?: readonly string[];
  /** Left out where the host lacks it. */
  readonly isOptional?: boolean;
  /** Of a machine that has lost the files, and not yet let go of their card. Nobody wants it so: it is unplugged again. */
  readonly isCutOff?: true;
}

/** A volume that a virtual machine sees as a disk or a CD. */
export interface DriveSpec {
  readonly type: 'drive';
  readonly id: string;
  /** Of the device; the guest sees it as the serial number. */
  readonly name: string;
  /** The folder of the volume. */
  readonly base: string;
  readonly medium: 'block' | 'iso';
  readonly isReadOnly: boolean;
  /** Other machines may write to it too. */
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
}

/** A device node of this host. */
export interface NodeSpec {
  readonly type: 'node';
  readonly id: string;
  readonly kind: 'block' | 'char';
  readonly source: string;
  readonly path: string;
  /** In octal digits. */
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  /** Of ZFS, which is managed through this node. */
  readonly dataset?: string;
}

/** Addresses as the API has them: `tcp:127.0.0.1:80`. */
export interface ProxySpec {
  readonly type: 'proxy';
  readonly id: string;
  /** Where it listens; it connects on the other side. */
  readonly side: 'host' | 'instance';
  readonly listen: string;
  readonly connect: string;
  /** Each connection begins with a line of the PROXY protocol. */
  readonly namesClient?: boolean;
  /** Of the socket that it listens at, in octal digits. */
  readonly mode?: string;
  /** For nft; in force for as long as it listens. */
  readonly natRules?: string;
  /** The id of the card whose address those lead to. */
  readonly natCard?: string;
}

export interface TpmSpec {
  readonly type: 'tpm';
  readonly id: string;
  /** The name of its state in the instance's volume. */
  readonly stateFile: string;
  readonly path: string;
  readonly resourceManagerPath: string;
}

/** With the objects that it names. */
export type ResolvedDevice =
  ResolvedDisk | ResolvedForMachine | ResolvedNic | ResolvedNode | ResolvedProxy | ResolvedTpm;

/** Whatever runs the machine opens it. */
export interface ResolvedForMachine {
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
  /** That of `natCard`. */
  readonly card?: Card;
}

export interface ResolvedNode {
  readonly type: 'node';
  readonly spec: NodeSpec;
}

export interface ResolvedNic extends Card {
  readonly type: 'nic';
  readonly spec: NicSpec;
}

/** A network card as its network sees it. */
export interface Card {
  readonly network: Network;
  readonly host: NetworkHost;
}

/** What a device has become on this host. A container and a virtual machine each have their own way to take it. */
export type Attachment =
  | DatasetAttachment
  | DirectoryAttachment
  | NicAttachment
  | NodeAttachment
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
  /** That of `DirectorySpec`, with the id of the device. */
  readonly server?: { readonly id: string; readonly words: readonly string[] };
  /** Below it no link is followed on the way to `source`. */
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

export interface TmpfsAttachment {
  readonly kind: 'tmpfs';
  readonly target: string;
  readonly sizeBytes: number;
}

export interface ProxyAttachment extends Omit<ProxySpec, 'type'> {
  readonly kind: 'proxy';
}

export interface NodeAttachment extends Pick<NodeSpec, 'gid' | 'mode' | 'uid'> {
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

/** By the device's id. */
export type Attachments = Readonly<Record<string, readonly Attachment[]>>;
