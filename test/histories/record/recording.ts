import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { Observer } from './observer.ts';

export interface Span {
  readonly startMs: number;
  endMs: number;
}

export interface Violation {
  /** Its number in `docs/explanation/guarantees.md`. */
  readonly guarantee: number;
  /** The same for all violations of one kind, so that shrinking does not drift to another fault. */
  readonly rule: string;
  readonly message: string;
}

export interface Command extends Span {
  readonly text: string;
  /** After `unknown`, such as a timeout or a failure halfway, the request may still be carried out. */
  outcome: 'refused' | 'succeeded' | 'unknown';
  output: string;
}

/** What a command promises about one object. */
export interface Promised<T extends KubernetesObject = KubernetesObject> {
  readonly resource: Resource<T>;
  readonly name: string;
  /** True at some moment of a command that succeeds. */
  readonly isDone: (object: T | undefined) => boolean;
  /** Does not become true through a command that is refused. By default, nothing is checked. */
  readonly isRequested?: (object: T | undefined) => boolean;
}

/** A command whose effect no apply may undo: a merge patch of the object, or its absence. */
interface Lasting {
  readonly command: Command;
  readonly resource: Resource<KubernetesObject>;
  readonly name: string;
  readonly patch: object | null;
}

/** A guest's access to the log of one disk. */
export interface Access extends Span {
  /** That of the instance or volume. */
  readonly uid: string;
  readonly where: string;
  /** Absent if it only read. */
  readonly written: string | undefined;
  readonly found: ReadonlySet<string>;
}

/** The documented loss that a command causes, on every disk that has the name meanwhile. */
export interface Loss {
  readonly resource: Resource<KubernetesObject>;
  readonly name: string;
  readonly command: Command;
  /** The disk returns to a state from within this span, or is deleted or emptied. */
  readonly to: Span | 'deleted' | 'empty';
  /** The state is that of this object, which may be a former one of the same name. */
  readonly ofUid?: string | undefined;
  /** For a command that does not wait: whether the loss is still to come. */
  readonly isPending?: (object: KubernetesObject | undefined) => boolean;
  /** What is lost stays in a snapshot. */
  readonly isKept?: true;
}

/** A new disk that was restored from a backup of another. */
export interface Copy {
  readonly uid: string;
  readonly ofUid: string;
  readonly backup: Span;
  readonly atMs: number;
}

/** What a user wants of the InstanceSet, by hand or in Git. */
export interface Intent extends Span {
  readonly source: 'git' | 'hand';
  readonly replicas?: number;
  readonly release?: string;
  /** The commit lacks the instance `g`. */
  readonly isPruning?: boolean;
}

export interface Probe {
  readonly atMs: number;
  /** A member for the forward, and an instance otherwise. */
  readonly name: string;
  readonly kind: 'forward' | 'granted directory' | 'guarded port';
  readonly isReached: boolean;
}

/** All that the checks know of a run. */
export class Recording {
  /** The number of healings that were compared with a prediction. */
  checkedPredictions = 0;
  isQuotaFull = false;
  readonly observer: Observer;
  readonly steps: (Span & { readonly action: string })[] = [];
  readonly commands: Command[] = [];
  readonly promises: { readonly command: Command; readonly promised: Promised }[] = [];
  readonly lasting: Lasting[] = [];
  /** The phases that only an action or a check can see. */
  readonly reached = new Set<string>();
  readonly accesses: Access[] = [];
  readonly losses: Loss[] = [];
  readonly copies: Copy[] = [];
  readonly intents: Intent[] = [];
  readonly suspensions: Span[] = [];
  readonly snapshots = new Map<string, Span>();
  readonly backups: (Span & { readonly id: string })[] = [];
  /** Each loss of the whole cluster, until its restore has ended. */
  readonly disasters: (Span & { readonly backup: Span })[] = [];
  /** Each loss of a host with its pools, until its recovery has ended. */
  readonly poolLosses: Span[] = [];
  /** The command that has to be repeated for the disks that it could not restore yet. */
  unfinishedRestore: string | undefined;
  readonly faults: (Span & { readonly member: string })[] = [];
  readonly probes: Probe[] = [];
  /** The records in all pools, including those of snapshots, just after each loss that keeps them. */
  readonly kept = new Map<Command, ReadonlySet<string>>();
  /** Each time that the trash was emptied. */
  readonly purges: Span[] = [];
  /** The records in all pools at the end, if the cluster has come to rest. */
  remaining: ReadonlySet<string> | undefined;
  /** Those that were found during the run. */
  readonly violations: Violation[] = [];

  constructor(observer: Observer) {
    this.observer = observer;
  }

  isCalm(fromMs: number, untilMs: number): boolean {
    return [...this.faults, ...this.disasters].every(
      ({ startMs, endMs }) => endMs < fromMs || startMs > untilMs,
    );
  }
}

export function overlap(one: Span, other: Span): boolean {
  return one.startMs <= other.endMs && other.startMs <= one.endMs;
}
