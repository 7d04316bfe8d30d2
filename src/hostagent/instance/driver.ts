import type { Readable } from 'node:stream';
import type { InstanceApplication } from '../../api/generated/instance.ts';
import type { LiveLimits } from '../../api/placement/live-move.ts';
import type { Attachment, Attachments, DeviceSpec } from '../device/driver.ts';
import type { Session, TerminalSize } from '../exec/session.ts';
import type { Tell } from '../jobs.ts';

/** What one instance backend implements. Deciding what to do is `plan.ts`; drivers look and act. */
export interface InstanceDriver {
  readonly name: 'lxc';

  /** Everything of ours on this host, also what was made only in part. */
  list(signal: AbortSignal): Promise<readonly string[]>;

  /** Cheap enough for every second while nothing changes. Absence is `undefined`. */
  observe(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined>;

  /** What a running instance has on its interfaces now, loopback left out. Empty when it does not run. */
  readAddresses(name: string, signal: AbortSignal): Promise<readonly InstanceAddress[]>;

  /** Whether anything inside listens at a TCP port. */
  isListening(name: string, port: number): Promise<boolean>;

  /** Undefined when it does not run. Read when somebody asks, and never by the way. */
  readUsage(name: string): Promise<InstanceUsage | undefined>;

  /** Does one step. A step that is already done succeeds and changes nothing. */
  apply(step: InstanceStep, signal: AbortSignal): Promise<void>;

  /**
   * Does work during which the instance changes none of its files, if it runs: it is frozen for so long, which nobody else sees.
   * Whoever stops a container is not kept waiting; a machine starts, thaws or shuts down afterwards.
   * False when the work took longer than `mostMs` and the instance went on before its end.
   */
  whileStill(name: string, mostMs: number, work: () => Promise<void>): Promise<boolean>;

  /** Keeps what all of them take together below the host's own needs; answers what it cannot keep, in sentences. */
  limitTogether(): Promise<readonly string[]>;

  /**
   * Runs a program inside a running instance. Nothing of the host reaches it but its streams, and it ends when the
   * signal aborts or this process does. Rejects as `NotFound` or, when the instance does not run or is frozen, as `Busy`.
   */
  open(name: string, program: InstanceProgram, signal: AbortSignal): Promise<Session>;

  /**
   * What a screen and a keyboard at the instance would be, for one at a time: a second one is refused as `InUse`. It
   * never ends by itself while the instance runs. Rejects otherwise as `open` does.
   */
  console(name: string, signal: AbortSignal): Promise<Session>;

  /** Of virtual machines. */
  readonly memory?: MachineMemory;

  /** A connection to the VNC server of a virtual machine. Rejects as `open` does, and for a container as `NotSupported`. */
  readonly screen?: (name: string, signal: AbortSignal) => Promise<Session>;

  /**
   * A connection to a TCP port at the loopback of a running instance; undefined where nothing listens. It ends when either
   * side does, or the signal aborts. Rejects as `open` does.
   */
  connect(name: string, port: number, signal: AbortSignal): Promise<Session | undefined>;

  /** What its console has shown so far, also of an instance that has stopped; and what it shows from now on, if wished. */
  log(name: string, options: LogOptions, signal: AbortSignal): Promise<Session>;

  /**
   * Works with the files of an instance, whether it runs or not, with no more rights than its root has. The exit code is
   * an error number, 0 for none. Absent where instances have no files.
   */
  readonly files?: (name: string, work: FileWork, signal: AbortSignal) => Promise<Session>;

  /**
   * Calls back with the name of each instance whose first process ended, or one that serves a device of it, within about a second.
   * A driver may call more often, when a look would find something else that is new, such as an address.
   */
  watchExits(onExit: (name: string) => void, signal: AbortSignal): void;
}

/** What can be done with the memory of a running machine. Each rejects as `NotFound` for a container. */
export interface MachineMemory {
  /** Does work during which it is paused, and its memory lies in its volume. */
  withSaved(name: string, work: () => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Sends disk and memory while it runs, and leaves it frozen. Only a thaw lets it go on here. */
  send(name: string, target: LiveTarget, signal: AbortSignal): AsyncIterable<Buffer>;
  /** Whether `send` has left it frozen for longer than its limits allow. */
  isOverdue(name: string): boolean;
  /** Whether a `send` has begun in this process, and the machine has neither been thawed since nor is overdue. */
  isLeaving(name: string): boolean;
  /** Kills it if the `send` with this `run` was whole, it has not run since and is not overdue. Answers whether that is how it has ended. */
  endSent(name: string, run: string, signal: AbortSignal): Promise<boolean>;
  /** Makes a machine that is defined what the source sends, whatever its volume held. It is then frozen, and lacks its network cards. */
  receive(name: string, source: LiveSource, signal: AbortSignal): Promise<void>;
}

export interface LiveTarget {
  readonly answers: Readable;
  readonly limits: LiveLimits;
  /** Of the Transfer, where it goes to another cluster. */
  readonly run?: string;
}

export interface LiveSource {
  /** The `send` of another host. */
  readonly open: (answers: Readable, signal: AbortSignal) => AsyncIterable<Buffer>;
  readonly tell: Tell;
  /** Where it comes from another cluster: for the id of each device here, that which it has there. */
  readonly foreignIds?: ReadonlyMap<string, string>;
}

export interface LogOptions {
  /** At most so many of the last lines. */
  readonly lineCount?: number;
  readonly isFollowed: boolean;
}

/** Paths are absolute, as the instance sees them. */
export type FileWork =
  /** A `FileEntry` in the form that `parseFileEntry` reads, closed by a NUL; then the bytes or, of a directory, one for each entry. */
  | { readonly action: 'get'; readonly path: string }
  /** Standard input becomes the file, as a whole or not at all. */
  | {
      readonly action: 'put';
      readonly path: string;
      readonly owner: FileOwner;
      /** The IDs of `owner` that must be set. Any other is skipped if it cannot be. */
      readonly required?: readonly ('group' | 'user')[];
      readonly makesParents: boolean;
    }
  | { readonly action: 'delete'; readonly path: string; readonly isRecursive: boolean }
  /** As a tar archive. */
  | { readonly action: 'pack'; readonly path: string }
  /** Into this directory, which is made; all of it can be given to one owner. The mode is for regular files only. */
  | { readonly action: 'unpack'; readonly path: string; readonly owner?: Partial<FileOwner> };

export interface FileOwner {
  readonly mode: number;
  readonly user: number;
  readonly group: number;
}

export type InstanceStep =
  /** Writes down what the instance is. Takes effect at its next start. */
  | { readonly action: 'define'; readonly spec: InstanceSpec }
  /** Resolves when its first process runs; it stays up when this process ends. */
  | {
      readonly action: 'start';
      readonly name: string;
      readonly attachments: Attachments;
      /** Of a container, in place of its `cloudInit`. Empty if its disk has a complete seed. */
      readonly cloudSeed?: CloudSeed;
    }
  /** Has what runs keep the limits that are written down. */
  | { readonly action: 'update'; readonly name: string }
  /** Gives a device to what runs; it has it again after a reboot of its own. */
  | {
      readonly action: 'plug';
      readonly name: string;
      readonly device: DeviceSpec;
      readonly attachments: readonly Attachment[];
    }
  | { readonly action: 'unplug'; readonly name: string; readonly device: DeviceSpec }
  /** None of its processes gets any further until it is thawed. */
  | { readonly action: 'freeze'; readonly name: string }
  | { readonly action: 'thaw'; readonly name: string }
  /** Asks it to shut down, and does not wait. One that is frozen is thawed for that. */
  | { readonly action: 'requestStop'; readonly name: string }
  | { readonly action: 'kill'; readonly name: string }
  /** Leaves no process, mount, interface, cgroup or file. Refuses a running instance as `InUse`. */
  | { readonly action: 'delete'; readonly name: string };

/** The files of a cloud-init seed, by name. */
export type CloudSeed = Readonly<Record<string, Buffer | string>>;

export interface InstanceProgram {
  /** The program and its arguments. Without any, the login shell of the user. */
  readonly words: readonly string[];
  /** With this size it gets a terminal of the instance, else pipes. */
  readonly terminal?: TerminalSize;
  /** Beside what the instance has for all its programs, and before it. */
  readonly environment: Readonly<Record<string, string>>;
  /** Else the user's home. */
  readonly directory?: string;
  /** As numbers: what names stand for is for the instance to say. */
  readonly user: number;
  readonly group: number;
}

/**
 * What an instance is on this host. `spec-changes.ts` says of each field when a change of it takes effect. A field that is added
 * is optional, and left out for what instances were before: so an upgrade changes none of them.
 */
export interface InstanceSpec {
  /** Unique on this host: see `instanceHostName`. */
  readonly name: string;
  readonly uid: string;
  /** Rises with each placement; a host never starts an instance for an epoch older than it has seen. */
  readonly epoch: number;
  readonly hostname: string;
  /** Absolute path of the root file system. */
  readonly rootfs: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly limits: InstanceLimits;
  readonly devices: readonly DeviceSpec[];
  /** Present for a virtual machine, whose disk is a file in `rootfs`. */
  readonly machine?: MachineSpec;
  /** A machine that is asked to stop saves its memory instead, and goes on with it at its next start. */
  readonly keepsMemory?: boolean;
  /** The processor that a machine sees, where that is not the host's. */
  readonly cpuModel?: string | undefined;
  /** Whether containers can run inside. */
  readonly isNesting?: boolean;
  /** Whether root inside is root of the host. */
  readonly isPrivileged?: boolean;
  /** How many ids an unprivileged container has; by default all that its disk has. */
  readonly idCount?: number;
  /** What a container runs otherwise than its disk says. */
  readonly application?: InstanceApplication;
  /** What cloud-init inside finds, by the names of its files. */
  readonly cloudInit?: Readonly<Record<string, string>>;
}

export interface MachineSpec {
  readonly hasSecureBoot: boolean;
  readonly hasHugePages?: true;
  /** `root` and the ids of drives. Those that are left out follow, by their slots. */
  readonly bootOrder?: readonly string[];
  /** No image has brought a disk. */
  readonly beginsEmpty?: true;
}

export interface InstanceLimits {
  /** In processors; may be a fraction. */
  readonly cpuCount?: number;
  /** So much time in so much, in milliseconds. */
  readonly cpuTime?: { readonly runMs: number; readonly periodMs: number };
  /** Of what others get, where there is not enough for all. */
  readonly cpuPercent?: number;
  /** 0 to 10, between those with the same percentage. */
  readonly cpuPriority?: number;
  /** Such as `0-3,7`. */
  readonly cpuSet?: string;
  readonly memoryBytes?: number;
  readonly softMemoryBytes?: number;
  readonly swapBytes?: number;
  /** Threads count as well. */
  readonly processCount?: number;
  /** From the disk that the root file system lies on. */
  readonly diskRead?: DiskRate;
  readonly diskWrite?: DiskRate;
  /** The size of the disk of a virtual machine. That of a container is for its pool to keep. */
  readonly diskBytes?: number;
}

/** In a second. */
export interface DiskRate {
  readonly unit: 'bytes' | 'operations';
  readonly count: number;
}

export interface InstanceObservation {
  readonly name: string;
  readonly uid: string;
  readonly epoch: number;
  /** Absent, with an empty uid, when its making was cut off before it was written down. */
  readonly spec?: InstanceSpec;
  /** `Changing` is a moment: between the first process and the end of its supervisor, or in a reboot. */
  readonly state: 'Changing' | 'Running' | 'Stopped';
  readonly pid?: number;
  /** Of the last start, also when it has ended since. Absent when never started since this host booted. */
  readonly startedAtMs?: number;
  /** What it runs with: the definition of that start, and what was changed since. */
  readonly runsWith?: InstanceSpec;
  /** A container was started with a cloud-init seed, whether or not its spec has `cloudInit`. */
  readonly hasCloudSeed?: true;
  /** Set by `requestStop`, cleared by `start`. */
  readonly stopRequestedAtMs?: number;
  readonly isFrozen: boolean;
  /** Its process is there, and neither a thaw nor a shutdown can make it go on. */
  readonly hasCrashed?: true;
}

/** Counted since it was started, but for memory and processes. */
export interface InstanceUsage {
  readonly cpuSeconds: number;
  /** Without what the kernel would give up at once. */
  readonly memoryBytes: number;
  /** Absent where nothing but the host sets one. */
  readonly memoryLimitBytes?: number;
  readonly processCount: number;
  readonly disk: { readonly readBytes: number; readonly writtenBytes: number };
  /** By their names inside, without the loopback. */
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
  readonly family: 'inet' | 'inet6';
  readonly address: string;
}
