import { randomUUID } from 'node:crypto';
import { mastersGroup } from '../api/names.ts';
import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import type { JsonObject } from '../base/json-object.ts';
import type { Call, Caller, LxdOperation, OperationOrder, OperationRegistry, Tracked } from './call.ts';
import { LxdError } from './reply.ts';

const codes = { Running: 103, Success: 200, Failure: 400, Cancelled: 401 } as const;
/** Long enough for a client that reconnects to read the result. */
const keptMs = 60_000;
const maxRunningPerCaller = 1_000;
const maxFinished = 5_000;

/** The operations that this member follows. They only observe: the work itself is stored in objects, and survives a restart. */
export class Operations implements OperationRegistry {
  readonly #clock: Clock;
  readonly #location: string;
  readonly #all = new Map<string, Tracked>();
  /** When each finished one is forgotten, oldest first. */
  readonly #expiries = new Map<string, number>();
  readonly #runningCounts = new Map<string, number>();
  readonly #listeners = new Set<(tracked: Tracked) => void>();

  constructor(clock: Clock, location: string) {
    this.#clock = clock;
    this.#location = location;
  }

  start(call: Call, order: OperationOrder): Tracked {
    const owner = call.caller.name;
    if ((this.#runningCounts.get(owner) ?? 0) >= maxRunningPerCaller)
      throw new LxdError(
        429,
        `You have ${maxRunningPerCaller} running operations on this member; wait for some to finish`,
      );
    this.#count(owner, 1);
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
      }
    };
    const tracked: Tracked = {
      ...{ owner, project: call.namespace, connect: order.connect, shown: this.#describe(order) },
      isOwnerValid: order.connect && call.caller.keepCredential?.(),
      cancel: () => cancelled.abort(new Error('Operation cancelled')),
      finished: Promise.resolve().then(work),
    };
    this.#all.set(tracked.shown.id, tracked);
    this.#update(tracked, {});
    return tracked;
  }

  list(caller: Caller): readonly Tracked[] {
    this.#forgetOld();
    return [...this.#all.values()].filter((tracked) => maySee(caller, tracked));
  }

  find(caller: Caller, id: string): Tracked | undefined {
    const tracked = this.#all.get(id);
    return tracked !== undefined && maySee(caller, tracked) ? tracked : undefined;
  }

  findOfAnybody(id: string): Tracked | undefined {
    return this.#all.get(id);
  }

  subscribe(caller: Caller, changed: (tracked: Tracked) => void): () => void {
    const listener = (tracked: Tracked): void => {
      if (maySee(caller, tracked)) changed(tracked);
    };
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #describe({ description, resources, metadata, mayCancel = false, connect }: OperationOrder): LxdOperation {
    const now = new Date(this.#clock.now()).toISOString();
    return {
      ...{ id: randomUUID(), class: connect === undefined ? 'task' : 'websocket', description },
      ...{ created_at: now, updated_at: now, status: 'Running', status_code: codes.Running },
      ...{ resources: resources ?? null, metadata: metadata ?? null },
      ...{ may_cancel: mayCancel, err: '', location: this.#location },
    };
  }

  #finish(tracked: Tracked, status: keyof typeof codes, fields: Partial<LxdOperation>): void {
    this.#count(tracked.owner, -1);
    this.#expiries.set(tracked.shown.id, this.#clock.monotonicMs() + keptMs);
    this.#forgetOld();
    this.#update(tracked, { ...fields, status, status_code: codes[status], may_cancel: false });
  }

  #update(tracked: Tracked, fields: Partial<LxdOperation>): void {
    tracked.shown = { ...tracked.shown, ...fields, updated_at: new Date(this.#clock.now()).toISOString() };
    for (const listener of this.#listeners) listener(tracked);
  }

  #count(owner: string, change: number): void {
    const count = (this.#runningCounts.get(owner) ?? 0) + change;
    if (count === 0) this.#runningCounts.delete(owner);
    else this.#runningCounts.set(owner, count);
  }

  #forgetOld(): void {
    for (const [id, atMs] of this.#expiries) {
      if (atMs > this.#clock.monotonicMs() && this.#expiries.size <= maxFinished) return;
      this.#expiries.delete(id);
      this.#all.delete(id);
    }
  }
}

/** An operation holds the secrets of its websockets, and runs with its owner's rights. */
function maySee({ name, groups }: Caller, { owner }: Tracked): boolean {
  return name === owner || groups.includes(mastersGroup);
}
