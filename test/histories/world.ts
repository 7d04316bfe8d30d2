import type { Instance } from '../../src/api/generated/instance.ts';
import type { StorageVolume } from '../../src/api/generated/storage-volume.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import type { Observer } from './record/observer.ts';

export const members = ['n1', 'n2', 'n3'] as const;
/** The file at the top of each disk to which guests append their records. */
export const logFile = 'log';

export interface CommandResult {
  /** Undefined if the command was killed. */
  readonly code: number | undefined;
  /** Both outputs. */
  readonly output: string;
}

/** An instance that runs, according to its host. */
export interface Guest {
  readonly member: string;
  readonly name: string;
  /** The directory on the host at each mount point, including `/`. */
  readonly mounts: ReadonlyMap<string, string>;
}

export interface Mount {
  readonly instance: Instance;
  readonly path: string;
  /** Absent for the root disk. */
  readonly volume?: StorageVolume | undefined;
}

/** A cluster of three members with the objects of `scene.ts`, simulated or real. Time is that of `performance.now` and `setTimeout`. */
export interface World {
  /** Follows the objects that checks read. */
  readonly observer: Observer;
  /** Holds the members' data directories, by their names, and the directories `backups` and `granted`. */
  readonly directory: string;
  /** The pool for a disk that is meant to be shared. */
  readonly sharedPool: string;
  readonly gitUrl: string;
  /** The newest feature level with which each member starts. Default: that of this release. */
  readonly levels: Map<string, number>;
  /** For each snapshot, the logs in its host's pools at the moment at which it was taken. Only a simulation can know them. */
  readonly captures?: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** How long the cluster may take to converge, and for how long it must then write nothing. */
  readonly bounds: { readonly convergeMs: number; readonly quietMs: number };

  /** Runs `muster`, and kills it when the signal aborts. */
  muster(words: readonly string[], signal: AbortSignal): Promise<CommandResult>;
  /** Gives the work an administrator's client of a member that is up. */
  withApi<T>(work: (api: ClusterApi) => Promise<T>): Promise<T>;
  /** Replaces the manifests in the Git repository. */
  commit(objects: readonly object[]): Promise<void>;

  /** The guest appends the line to the log of that disk, flushes it, and returns the whole log. Undefined if that fails. */
  append(mount: Mount, line: string): Promise<string | undefined>;
  /** Whether a connection from that member to the forward is answered. */
  askForward(member: string): Promise<boolean>;
  /** Whether the instance's port that the ACL closes is reachable. Undefined if the instance is not. */
  isExposed(instance: Instance): Promise<boolean | undefined>;
  listGuests(): Promise<readonly Guest[]>;
  /** The instances that are defined on a host or have an address there, as `MEMBER: what`. */
  listDefined(): Promise<readonly string[]>;
  /** Calls back with what only the hosts can see: an instance that runs twice, a disk that is replaced under its user, a crash. */
  onHarm(report: (guarantee: number, message: string) => void): void;

  findLeader(): string | undefined;
  /** Kills musterd. Instances keep running. */
  killDaemon(member: string): Promise<void>;
  /** Kills musterd and the instances. */
  powerOff(member: string): Promise<void>;
  /** Starts musterd unless it runs. */
  start(member: string): Promise<void>;
  /** Users still reach a member that is cut off from the others. */
  setCutOff(member: string, isCutOff: boolean): Promise<void>;
  setPoolFull(member: string, isFull: boolean): Promise<void>;
  /** Snapshots outlast the freeze of an instance with two disks. Only a simulation can do this. */
  setPoolSlow?(member: string, isSlow: boolean): void;
  /** Shifts the wall clock of the member's host. Only a simulation can do this. */
  setClockSkew?(member: string, skewMs: number): void;
  changeLeader(): Promise<void>;
  /** Resolves when the member has made that many more writes, before it has heard of the last one. */
  awaitWrites(member: string, count: number, signal: AbortSignal): Promise<void>;
  /** Delays what the member's watches of a resource deliver. */
  delayWatches(member: string, plural: string, forMs: number): Promise<void>;
  /** Destroys all hosts, restores the store of that backup on a new `n1`, and joins new hosts under the other names. */
  replaceCluster(backup: string): Promise<void>;
}
