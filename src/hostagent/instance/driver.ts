import type { Readable } from 'node:stream';
import type {
  InstanceApplication,
  InstanceCloudInit,
  InstanceEnv,
  InstanceEnvFrom,
} from '../../api/generated/instance.ts';
import type { IdRange } from '../../api/instance/raw-idmap.ts';
import type { LiveLimits } from '../../api/placement/live-move.ts';
import type { CgroupSetting } from '../cgroup/cgroup-files.ts';
import type { Attachment, Attachments, DeviceSpec } from '../device/driver.ts';
import type { Session, TerminalSize } from '../exec/session.ts';
import type { ReportProgress } from '../shared/jobs.ts';

/** The interface of an instance backend. Drivers observe and act; `plan.ts` decides. */
export interface InstanceDriver {
  readonly name: 'lxc';

  /** Lists Muster's instances on this host, including partly created ones. */
  list(signal: AbortSignal): Promise<readonly string[]>;

  /** Returns undefined if the instance does not exist. Cheap enough to call every second. */
  observe(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined>;

  /** Returns the addresses of a running instance, excluding loopback. Empty if it is not running. */
  readAddresses(name: string, signal: AbortSignal): Promise<readonly InstanceAddress[]>;

  /** Whether a process in the instance listens on a TCP port. */
  isListening(name: string, port: number): Promise<boolean>;

  /** Returns the instance's `/proc/net/tcp` and `tcp6`, or undefined if they cannot be read completely. */
  readTcpSockets(name: string): Promise<string | undefined>;

  /** Returns undefined if the instance is not running. Called only on request. */
  readUsage(name: string): Promise<InstanceUsage | undefined>;

  /** Returns a running instance's cgroups and what it should have in the kernel, apart from its NICs. Absent where it is simulated. */
  readonly describeRun?: (name: string, signal: AbortSignal) => Promise<InstanceRun | undefined>;

  /**
   * Gives a defined instance the values of its inputs, before a start and whenever they may have changed. They
   * are stored only on a tmpfs. Pass undefined to discard them after the instance has stopped.
   */
  supply(name: string, values: InputValues | undefined, signal: AbortSignal): Promise<void>;

  /** Applies one step. Idempotent. */
  apply(step: InstanceStep, signal: AbortSignal): Promise<void>;

  /**
   * Freezes a running instance during the work, without changing its reported state. A container's stop is not
   * delayed, but a VM starts, thaws or shuts down only afterwards. Returns false if the work exceeded `maxMs` and the
   * instance was resumed early.
   */
  whileQuiesced(name: string, maxMs: number, work: () => Promise<void>): Promise<boolean>;

  /** Applies the combined limits of all instances. Returns messages about the limits that it could not apply. */
  limitTogether(): Promise<readonly string[]>;

  /**
   * Runs a program in a running instance, with no access to the host other than its streams. It ends when the signal
   * aborts or this process exits. Rejects with `NotFound`, or with `Busy` if the instance is stopped or frozen.
   */
  open(name: string, program: InstanceProgram, signal: AbortSignal): Promise<Session>;

  /** Attaches to the console, which stays open while the instance runs. A second client gets `InUse`. Otherwise rejects like `open`. */
  console(name: string, signal: AbortSignal): Promise<Session>;

  /** Present in drivers that run VMs. */
  readonly memory?: VmMemoryOperations;

  /** Connects to a VM's VNC server. Rejects like `open`, and with `NotSupported` for a container. */
  readonly screen?: (name: string, signal: AbortSignal) => Promise<Session>;

  /** Connects to a TCP port on a running instance's loopback. Returns undefined if nothing listens. Rejects like `open`. */
  connect(name: string, port: number, signal: AbortSignal): Promise<Session | undefined>;

  /** Returns the console log, even of a stopped instance, and optionally follows it. */
  log(name: string, options: LogOptions, signal: AbortSignal): Promise<AsyncIterable<Buffer>>;

  /**
   * Runs a file operation in a running or stopped instance, with its root's privileges. The exit code is an errno, or
   * 0. Absent if instances have no files.
   */
  readonly files?: (name: string, work: FileOperation, signal: AbortSignal) => Promise<Session>;

  /**
   * Calls back with an instance's name within about a second after its init or one of its device processes exits. May
   * also call back for other changes, such as a new address.
   */
  watchExits(onExit: (name: string) => void, signal: AbortSignal): void;
}

export interface InstanceRun {
  readonly cgroups: readonly string[];
  readonly limits: readonly CgroupSetting[];
  /** The mount points in a container, by the ID of their device. */
  readonly mounts: ReadonlyMap<string, readonly string[]>;
  readonly helpers?: readonly DeviceHelperProcess[];
}

/** A process that serves a VM's device. */
export interface DeviceHelperProcess {
  readonly what: string;
  /** 0 if it has exited. */
  readonly pid: number;
  /** The ID of the device, if attaching it again restores the process. */
  readonly device?: string;
}

/** Operations on a running VM's memory. Each rejects with `NotFound` for a container. */
export interface VmMemoryOperations {
  /** Runs the work while the VM is paused and its memory is saved in its volume. */
  withSaved(name: string, work: () => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Sends the running VM's disk and memory, and leaves it frozen until it is thawed. */
  send(name: string, target: LiveMigrationTarget, signal: AbortSignal): AsyncIterable<Buffer>;
  /** Whether `send` has left the VM frozen for longer than its limits allow. */
  isOverdue(name: string): boolean;
  /** Whether this process has started a `send`, and the VM is neither thawed nor overdue. */
  isLeaving(name: string): boolean;
  /**
   * Kills the VM if its `send` for this Transfer run has completed, the VM has not run since, and its pause has not exceeded
   * the limit. Returns whether the VM was killed in this way.
   */
  endSent(name: string, run: string, signal: AbortSignal): Promise<boolean>;
  /** Replaces a defined VM's disk and memory with what the source sends. The VM is then frozen, with its NICs disconnected. */
  receive(name: string, source: LiveMigrationSource, signal: AbortSignal): Promise<void>;
  /** For a VM that was received with a shared disk: moves its firmware and TPM state into its volume, once that is attached. */
  settle(name: string, signal: AbortSignal): Promise<void>;
}

export interface LiveMigrationTarget {
  readonly answers: Readable;
  readonly limits: LiveLimits;
  /** The target opens the same root disk, so it is not sent. */
  readonly isDiskShared?: boolean;
  /** The ID of the Transfer's run, if the VM moves to another cluster. */
  readonly run?: string;
}

export interface LiveMigrationSource {
  /** Opens the stream that the source host's `send` produces. */
  readonly open: (answers: Readable, signal: AbortSignal) => AsyncIterable<Buffer>;
  readonly report: ReportProgress;
  /** The root volume is only joined: see `StorageDriver.join`. */
  readonly isDiskShared?: boolean;
  /** For a VM from another cluster: maps each local device ID to its ID there. */
  readonly foreignIds?: ReadonlyMap<string, string>;
}

export interface LogOptions {
  /** Returns at most this many of the last lines. */
  readonly lineCount?: number | undefined;
  /** Omits the lines that were written before this time. */
  readonly sinceMs?: number | undefined;
  /** Prefixes each line with the time when it was written. */
  readonly hasTimestamps?: boolean;
  readonly isFollowed: boolean;
}

/** Paths are absolute, as the instance sees them. */
export type FileOperation =
  /**
   * Outputs a NUL-terminated `FileEntry` (see `parseFileEntry`), then the file's bytes or a `FileEntry` per directory entry.
   */
  | { readonly action: 'get'; readonly path: string }
  /** Like `get`, but a symlink is not followed, and its bytes are its target. */
  | { readonly action: 'look'; readonly path: string }
  | { readonly action: 'append'; readonly path: string }
  | { readonly action: 'symlink'; readonly path: string; readonly target: string }
  /** SFTP on standard input and output. */
  | { readonly action: 'sftp'; readonly path: '/'; readonly isReadOnly: boolean }
  /** Writes standard input to the file atomically. `update` and `mkdir` keep the owner and mode of an existing entry. */
  | {
      readonly action: 'mkdir' | 'put' | 'update';
      readonly path: string;
      readonly owner: FileOwner;
      /** Which IDs of `owner` must be set. A failure to set any other ID is ignored. */
      readonly required?: readonly ('group' | 'user')[];
      readonly makesParents: boolean;
    }
  | { readonly action: 'delete'; readonly path: string; readonly isRecursive: boolean }
  /** Outputs a tar archive. */
  | { readonly action: 'pack'; readonly path: string }
  /** Unpacks into this directory, and creates it. `owner` applies to all entries, but its mode only to regular files. */
  | { readonly action: 'unpack'; readonly path: string; readonly owner?: Partial<FileOwner> };

export interface FileOwner {
  readonly mode: number;
  readonly user: number;
  readonly group: number;
}

export type InstanceStep =
  /** Stores the instance's definition, which takes effect at its next start. */
  | { readonly action: 'define'; readonly spec: RuntimeSpec }
  /** Resolves when the instance's first process runs. The instance outlives musterd. */
  | {
      readonly action: 'start';
      readonly name: string;
      readonly attachments: Attachments;
      /** Replaces the `cloudInit` of a container's definition. Empty if the container's disk has a complete seed. */
      readonly cloudSeed?: CloudSeed;
      /** Records a container's exit code: see `InstanceObservation.exitCode`. */
      readonly recordsExit?: true;
    }
  /** Applies the stored limits to the running instance. */
  | { readonly action: 'update'; readonly name: string }
  /** Hot-plugs a device, which stays attached when the guest reboots. */
  | {
      readonly action: 'plug';
      readonly name: string;
      readonly device: DeviceSpec;
      readonly attachments: readonly Attachment[];
    }
  | { readonly action: 'unplug'; readonly name: string; readonly device: DeviceSpec }
  /** Suspends all of the instance's processes until it is thawed. */
  | { readonly action: 'freeze'; readonly name: string }
  | { readonly action: 'thaw'; readonly name: string }
  /** Requests a shutdown without waiting for it. A frozen instance is thawed first. */
  | { readonly action: 'requestStop'; readonly name: string }
  | { readonly action: 'kill'; readonly name: string }
  /** Leaves no process, mount, interface, cgroup or file. Refuses a running instance as `InUse`. */
  | { readonly action: 'delete'; readonly name: string };

/** The files of a cloud-init seed, by name. */
export type CloudSeed = Readonly<Record<string, Buffer | string>>;

export interface InstanceProgram {
  /** The program and its arguments. Without any, the login shell of the user. */
  readonly words: readonly string[];
  /** Allocates a terminal of this size in the instance. Otherwise the program gets pipes. */
  readonly terminal?: TerminalSize;
  /** Added to the instance's environment, and takes precedence over it. */
  readonly environment: Readonly<Record<string, string>>;
  /** The default is the user's home directory. */
  readonly directory?: string;
  /** Numeric IDs, because only the instance can resolve names. */
  readonly user: number;
  readonly group: number;
}

/**
 * An instance's definition on this host. `spec-changes.ts` says when a change of each field takes effect. New fields
 * must be optional and absent by default, so that an upgrade changes no instance.
 */
export interface RuntimeSpec extends InputsSpec, KernelSpec {
  /** Unique on this host: see `instanceHostName`. */
  readonly name: string;
  readonly uid: string;
  /** Increases with each placement. A host never starts an instance with an older epoch than it has seen. */
  readonly epoch: number;
  readonly hostname: string;
  /** Absolute path of the root file system. */
  readonly rootfs: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly limits: InstanceLimits;
  readonly devices: readonly DeviceSpec[];
  /** Present for a VM, whose disk is a file in `rootfs`. */
  readonly machine?: MachineSpec;
  /** Changes when the root disk is restored or rebuilt. A VM of version 2 derives its generation ID from it. */
  readonly diskId?: string;
  /** On a stop, the VM saves its memory, and resumes from it at its next start. */
  readonly keepsMemory?: boolean;
  /** The VM's CPU model, if it is not the host's. */
  readonly cpuModel?: string | undefined;
  /** Whether containers can run inside. */
  readonly isNesting?: boolean;
  /** Whether root inside is root of the host. */
  readonly isPrivileged?: boolean;
  /** The number of IDs of an unprivileged container. The default is all IDs of its disk. */
  readonly idCount?: number;
  /** Overrides of the application settings on the container's disk. */
  readonly application?: InstanceApplication;
  /** The cloud-init seed, by file name. */
  readonly cloudInit?: Readonly<Record<string, string>>;
  /** Whether the container gets the guest socket, which serves `guestData`. */
  readonly hasGuestSocket?: true;
  readonly guestData?: GuestData;
}

/**
 * The sources of an instance's inputs. This is written to the host's disk, so the values are passed separately
 * as `InputValues`.
 */
export interface InputsSpec {
  readonly env?: readonly InstanceEnv[];
  readonly envFrom?: readonly InstanceEnvFrom[];
  /** The paths of `spec.files`. */
  readonly fileDirectories?: readonly string[];
  /** The references and SSH keys of `spec.cloudInit`. */
  readonly seedInputs?: InstanceCloudInit;
}

/** Must never be logged, or written to a disk. An undefined part could not be resolved, and keeps its previous value. */
export interface InputValues {
  readonly environment: Readonly<Record<string, string>> | undefined;
  readonly seed:
    { readonly files: Readonly<Record<string, string>>; readonly sshKeys: readonly string[] } | undefined;
  readonly directories: readonly {
    readonly path: string;
    readonly files: readonly InputFile[] | undefined;
  }[];
}

export interface InputFile {
  readonly name: string;
  readonly base64: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** Uses LXD's configuration keys. */
export interface GuestData {
  readonly config: Readonly<Record<string, string>>;
  readonly devices: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** The low-level settings of a container. Each is absent unless it has an effect. */
export interface KernelSpec {
  readonly kernelModules?: readonly string[];
  readonly sysctl?: Readonly<Record<string, string>>;
  /** The host IDs that replace some of the container's own. */
  readonly hostIds?: readonly IdRange[];
  readonly rawLxc?: readonly string[];
  readonly intercepted?: readonly ('mknod' | 'setxattr')[];
}

export interface MachineSpec {
  /** The hardware version. Absent for version 1, as in the definitions that earlier releases have written. */
  readonly version?: number;
  readonly hasSecureBoot: boolean;
  readonly hasBios?: true;
  readonly isWindows?: true;
  readonly hasHugePages?: true;
  /** `root` and the IDs of drives. Unlisted drives follow in slot order. */
  readonly bootOrder?: readonly string[];
  /** The disk starts empty, without an image. */
  readonly beginsEmpty?: true;
}

export interface InstanceLimits {
  /** The number of CPUs, which may be fractional. */
  readonly cpuCount?: number;
  /** A quota and its period, in milliseconds. */
  readonly cpuTime?: { readonly runMs: number; readonly periodMs: number };
  /** The relative weight under contention, as a percentage. */
  readonly cpuPercent?: number;
  /** 0 to 10. Breaks ties between equal percentages. */
  readonly cpuPriority?: number;
  /** Such as `0-3,7`. */
  readonly cpuSet?: string;
  readonly memoryBytes?: number;
  readonly softMemoryBytes?: number;
  readonly swapBytes?: number;
  /** Includes threads. */
  readonly processCount?: number;
  /** Applies to the disk that holds the root file system. */
  readonly diskRead?: DiskRate;
  readonly diskWrite?: DiskRate;
  /** The size of a VM's disk. A container's pool enforces its size. */
  readonly diskBytes?: number;
}

/** Rates per second. */
export interface DiskRate {
  readonly unit: 'bytes' | 'operations';
  readonly count: number;
}

export interface InstanceObservation {
  readonly name: string;
  readonly uid: string;
  readonly epoch: number;
  /** Absent, with an empty uid, if the creation was interrupted before it was recorded. */
  readonly spec?: RuntimeSpec;
  /** `Changing` is transient: between the exits of init and its supervisor, or during a reboot. */
  readonly state: 'Changing' | 'Running' | 'Stopped';
  readonly pid?: number;
  /** The time of the last start, even if the instance has exited. Absent if it has not started since the host booted. */
  readonly startedAtMs?: number;
  /** The effective definition: that of the start, plus later live changes. */
  readonly runsWith?: RuntimeSpec;
  /** A container was started with a cloud-init seed, whether or not its spec has `cloudInit`. */
  readonly hasCloudSeed?: true;
  /** Set for a stopped container that was started with `recordsExit`: 0 after a poweroff, or 128 plus the fatal signal. */
  readonly exitCode?: number;
  /** A running VM lacks some of its `spec.files`, or their latest content. `failure` is that of the last attempt. */
  readonly pendingFiles?: { readonly failure: string | undefined };
  /** Set by `requestStop`, cleared by `start`. */
  readonly stopRequestedAtMs?: number;
  readonly isFrozen: boolean;
  /** The instance has crashed: its process exists, but can be neither thawed nor shut down. */
  readonly hasCrashed?: true;
  /** A VM has run for minutes since its boot without reading from any drive. */
  readonly isFirmwareHung?: true;
}

/** Counters since the start, except for memory and processes. */
export interface InstanceUsage {
  readonly cpuSeconds: number;
  /** Excludes reclaimable memory. */
  readonly memoryBytes: number;
  /** Absent if the instance has no limit of its own. */
  readonly memoryLimitBytes?: number;
  readonly oomKills?: number;
  /** The time for which all of its processes have waited for memory. */
  readonly memoryStallSeconds?: number | undefined;
  readonly processCount: number;
  /** For a VM: the memory and process figures come from its guest agent. */
  readonly isFromGuest?: boolean | undefined;
  readonly disk: { readonly readBytes: number; readonly writtenBytes: number };
  /** By their names in the instance, excluding loopback. */
  readonly interfaces: Readonly<Record<string, InterfaceUsage>>;
}

export type InterfaceUsage = Readonly<Record<'received' | 'sent', Traffic>>;

export interface Traffic {
  readonly bytes: number;
  readonly packets: number;
  readonly errors: number;
  readonly dropped: number;
}

export interface InstanceAddress {
  readonly interface: string;
  /** The name that a VM's guest gives the interface, if that differs. */
  readonly guestInterface?: string;
  readonly family: 'inet' | 'inet6';
  readonly address: string;
}
