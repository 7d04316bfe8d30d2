import { randomUUID } from 'node:crypto';
import { mastersGroup } from '../api/names.ts';
import type { Clock } from '../base/clock.ts';
import { KeyedCounters } from '../base/counts.ts';
import { describeError } from '../base/describe-error.ts';
import type { JsonObject } from '../base/json-object.ts';
import {
  keyOfCaller,
  type Call,
  type Caller,
  type LxdOperation,
  type StartOperationOptions,
  type OperationRegistry,
  type TrackedOperation,
} from './call.ts';
import { LxdError } from './reply.ts';

const codes = { Running: 103, Success: 200, Failure: 400, Cancelled: 401 } as const;
/** Long enough for a client that reconnects to read the result. */
const keptMs = 60_000;
const maxRunningPerCaller = 1_000;
const maxFinished = 5_000;
/**
 * An operation counts toward the limits on operations once per this many characters of its JSON, because an exec includes
 * its whole environment.
 */
const charsPerUnit = 4_096;
/** A client of the Unix socket has no credential that could be revoked. */
const isValid = (): Promise<boolean> => Promise.resolve(true);
const inert = {
  connect: undefined,
  isOwnerValid: undefined,
  cancel: (): void => undefined,
  finished: Promise.resolve(),
};

interface Expiry {
  readonly atMs: number;
  readonly project: string;
  readonly units: number;
}

/** The operations that this member follows. They only observe: the work itself is stored in objects, and survives a restart. */
export class Operations implements OperationRegistry {
  readonly #clock: Clock;
  readonly #location: string;
  readonly #all = new Map<string, TrackedOperation>();
  /** When each finished operation is dropped, oldest first. */
  readonly #expiries = new Map<string, Expiry>();
  /** How much each project's finished operations count toward the limit. */
  readonly #finishedUnits = new KeyedCounters();
  readonly #runningUnits = new KeyedCounters();
  readonly #listeners = new Set<(tracked: TrackedOperation) => void>();

  constructor(clock: Clock, location: string) {
    this.#clock = clock;
    this.#location = location;
  }

  start(call: Call, order: StartOperationOptions): TrackedOperation {
    const owner = keyOfCaller(call.caller);
    if (this.#runningUnits.of(owner) >= maxRunningPerCaller)
      throw new LxdError(429, 'You have too many running operations on this member; wait for some to finish');
    const shown = this.#describe(order);
    const units = countUnits(shown);
    this.#runningUnits.change(owner, units);
    const cancelled = new AbortController();
    const report = (metadata: JsonObject): void =>
      this.#update(tracked, { metadata: { ...tracked.shown.metadata, ...metadata } });
    const work = async (): Promise<void> => {
      try {
        const result = await order.run(
          { ...call, signal: AbortSignal.any([call.lasting, cancelled.signal]) },
          report,
        );
        this.#finish(tracked, 'Success', {
          metadata: result ? { ...tracked.shown.metadata, ...result } : tracked.shown.metadata,
        });
      } catch (error) {
        this.#finish(tracked, cancelled.signal.aborted ? 'Cancelled' : 'Failure', {
          err: describeError(error) || 'Failed',
        });
      } finally {
        this.#runningUnits.change(owner, -units);
      }
    };
    const tracked: TrackedOperation = {
      owner,
      project: call.namespace,
      connect: order.connect,
      shown,
      lend: order.lend,
      isOwnerValid:
        (order.connect ?? order.lend) && (call.caller.keepCredential?.() ?? (order.isForServers && isValid)),
      cancel: () => cancelled.abort(new Error('Operation cancelled')),
      finished: Promise.resolve().then(work),
    };
    this.#all.set(tracked.shown.id, tracked);
    this.#update(tracked, {});
    return tracked;
  }

  list(caller: Caller): readonly TrackedOperation[] {
    this.#forgetOld();
    return [...this.#all.values()].filter((tracked) => maySee(caller, tracked));
  }

  find(caller: Caller, id: string): TrackedOperation | undefined {
    const tracked = this.#all.get(id);
    return tracked !== undefined && maySee(caller, tracked) ? tracked : undefined;
  }

  findOfAnybody(id: string): TrackedOperation | undefined {
    return this.#all.get(id);
  }

  subscribe(caller: Caller, changed: (tracked: TrackedOperation) => void): () => void {
    const listener = (tracked: TrackedOperation): void => {
      if (maySee(caller, tracked)) changed(tracked);
    };
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #describe({
    description,
    resources,
    metadata,
    mayCancel = false,
    connect,
    lend,
  }: StartOperationOptions): LxdOperation {
    const now = new Date(this.#clock.now()).toISOString();
    return {
      id: randomUUID(),
      class: connect ? 'websocket' : lend ? 'token' : 'task',
      description,
      created_at: now,
      updated_at: now,
      status: 'Running',
      status_code: codes.Running,
      resources: resources ?? null,
      metadata: metadata ?? null,
      may_cancel: mayCancel,
      err: '',
      location: this.#location,
    };
  }

  #finish(tracked: TrackedOperation, status: keyof typeof codes, fields: Partial<LxdOperation>): void {
    this.#update(tracked, { ...fields, status, status_code: codes[status], may_cancel: false });
    const { owner, project, shown } = tracked;
    // Drop the functions of the running operation: they retain its request, body and connection.
    this.#all.set(shown.id, { ...inert, owner, project, shown });
    const units = countUnits(shown);
    this.#expiries.set(shown.id, { atMs: this.#clock.monotonicMs() + keptMs, project, units });
    this.#finishedUnits.change(project, units);
    this.#forgetOld();
  }

  #update(tracked: TrackedOperation, fields: Partial<LxdOperation>): void {
    tracked.shown = { ...tracked.shown, ...fields, updated_at: new Date(this.#clock.now()).toISOString() };
    for (const listener of this.#listeners) listener(tracked);
  }

  /** Over the limit, evict the oldest operation of the project with the most, so that it cannot displace others' results. */
  #forgetOld(): void {
    for (const [id, expiry] of this.#expiries) {
      const isOver = expiry.atMs <= this.#clock.monotonicMs();
      if (!isOver && this.#finishedUnits.total <= maxFinished) return;
      if (!isOver && expiry.project !== this.#finishedUnits.findLargest()) continue;
      this.#finishedUnits.change(expiry.project, -expiry.units);
      this.#expiries.delete(id);
      this.#all.delete(id);
    }
  }
}

function countUnits(shown: LxdOperation): number {
  return Math.ceil(JSON.stringify(shown).length / charsPerUnit);
}

/** Only the owner and administrators may see an operation: it holds its websockets' secrets, and runs as its owner. */
function maySee(caller: Caller, { owner }: TrackedOperation): boolean {
  return keyOfCaller(caller) === owner || caller.groups.includes(mastersGroup);
}
