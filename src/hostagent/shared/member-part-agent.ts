import { mayTearDown } from '../../api/pending-deletion.ts';
import type { Resource } from '../../api/resource.ts';
import { isApiError } from '../../api/api-error.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import type { AgentTools, Reconcilable, Reconcile } from './agent-tools.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import type { RecordStore } from './record-store.ts';
import { reportMemberStatusEntry } from './report-member-status-entry.ts';

/** One member's entry in the status of a pool or network. */
export interface MemberPart {
  name: string;
  state: 'Created' | 'Deleting' | 'Errored' | 'Pending' | 'Unavailable';
  message?: string | undefined;
  observedGeneration?: number | undefined;
}

export interface WithMemberParts<Part> extends Reconcilable {
  status?: (NonNullable<Reconcilable['status']> & { members?: Part[] | undefined }) | undefined;
}

/** The host's record of its part, with the UID of the object that it was created for. */
interface Recorded {
  readonly uid: string;
}

/** The differences between pools and networks, which every member creates locally. */
export interface PerMemberResourceKind<
  T extends WithMemberParts<Part>,
  Part extends MemberPart,
  Rec extends Recorded,
> {
  readonly resource: Resource<T>;
  readonly informer: Informer<T>;
  readonly records: RecordStore<Rec>;
  /** Creates or repairs the local part, and writes its record. */
  readonly create: (stored: T, record: Rec | undefined, signal: AbortSignal) => Promise<Part>;
  /** Whether something on this host blocks the removal, regardless of what the controller found. */
  readonly isUsedHere: (stored: T) => boolean;
  /** Whether anything uses the local pool or network, including instances that the API does not know. */
  readonly isCarrying?: (record: Rec, signal: AbortSignal) => Promise<boolean>;
  /** Removes everything except the record, which is removed afterwards. */
  readonly tearDown: (name: string, record: Rec, signal: AbortSignal) => Promise<void>;
}

const resyncMs = 60_000;
const unavailableRecheckMs = 5_000;
// The retry window after a conflict. It spreads out the members that write their entries themselves, as during an election.
const crowdedMs = 1_000;

export function createMemberPartAgent<
  T extends WithMemberParts<Part>,
  Part extends MemberPart,
  Rec extends Recorded,
>(tools: AgentTools, kind: PerMemberResourceKind<T, Part, Rec>): Reconcile {
  return new MemberPartAgent(tools, kind).reconcile;
}

class MemberPartAgent<T extends WithMemberParts<Part>, Part extends MemberPart, Rec extends Recorded> {
  readonly #tools: AgentTools;
  readonly #kind: PerMemberResourceKind<T, Part, Rec>;

  constructor(tools: AgentTools, kind: PerMemberResourceKind<T, Part, Rec>) {
    this.#tools = tools;
    this.#kind = kind;
  }

  readonly reconcile: Reconcile = async (name, signal) => {
    const stored = this.#kind.informer.get(name);
    let record: Rec | undefined;
    try {
      record = await this.#kind.records.get(name);
    } catch (cause) {
      if (stored === undefined) throw cause;
      return this.#describeFailed(stored, 'Errored', unreadable(stored, cause), signal);
    }
    if (stored === undefined) return this.#removeUnknown(name, record, signal);
    const own = record?.uid === stored.metadata.uid ? record : undefined;
    if (this.#tools.isInWitnessMode?.() === true)
      return (await this.#remove(stored, own, signal)) ?? { recheckMs: resyncMs };
    if (!mayTearDown(stored) || this.#kind.isUsedHere(stored)) {
      if (record !== own) return this.#replace(stored, record, signal);
      return this.#keep(stored, own, signal);
    }
    return this.#remove(stored, own, signal);
  };

  async #keep(stored: T, record: Rec | undefined, signal: AbortSignal): Promise<WorkResult> {
    try {
      await this.#report(stored, await this.#kind.create(stored, record, signal), signal);
      return { recheckMs: resyncMs };
    } catch (error) {
      const isWaiting = isHostError(error, 'Unavailable');
      return this.#describeFailed(stored, isWaiting ? 'Unavailable' : 'Errored', error, signal);
    }
  }

  /** Reports the failure and rethrows it for a retry. A conflict or an unavailable resource only schedules a recheck. */
  async #describeFailed(
    stored: T,
    state: MemberPart['state'],
    error: unknown,
    signal: AbortSignal,
  ): Promise<WorkResult> {
    signal.throwIfAborted();
    // A concurrent write is not a local failure, and exponential backoff would not help.
    if (isApiError(error, 'Conflict'))
      return { recheckMs: Math.ceil((0.1 + this.#tools.random()) * crowdedMs) };
    // The API failed, not the part, so the part's state is not changed.
    if (isApiError(error)) throw error;
    const message = describeError(error);
    const told = stored.status?.members?.find((part) => part.name === this.#tools.memberName);
    if (told?.message !== message) this.#tools.events.record(stored, 'Warning', 'Failed', message);
    const failed: MemberPart = { name: this.#tools.memberName, state, message };
    await this.#report(stored, failed as Part, signal); // every other field of a part is optional
    if (state === 'Unavailable') return { recheckMs: unavailableRecheckMs };
    throw error;
  }

  async #remove(stored: T, record: Rec | undefined, signal: AbortSignal): Promise<WorkResult | undefined> {
    try {
      if (record !== undefined) {
        // Running instances may still use the pool or network although their profile names another, because that change takes
        // effect at their next start.
        if ((await this.#kind.isCarrying?.(record, signal)) === true) throw carrying();
        await this.#tearDown(stored.metadata.name, record, signal);
      }
      await this.#report(stored, undefined, signal);
      return undefined;
    } catch (error) {
      return this.#describeFailed(stored, 'Deleting', error, signal);
    }
  }

  /** Removes the part of an earlier object with the same name first. If that part is still in use, it reports an error. */
  async #replace(stored: T, record: Rec | undefined, signal: AbortSignal): Promise<WorkResult | undefined> {
    const { name } = stored.metadata;
    try {
      return await this.#removeUnknown(name, record, signal);
    } catch (cause) {
      if (isApiError(cause)) throw cause;
      const before = `an earlier one with the uid ${record?.uid ?? ''}, which the cluster no longer knows, is still on this host`;
      const error = new HostError('InUse', `creating ${this.#kind.resource.kind} ${name}: ${before}`, {
        cause,
      });
      return this.#describeFailed(stored, 'Errored', error, signal);
    }
  }

  /** Removes a part whose object is gone. The cache may lag, so the API must confirm that first. */
  async #removeUnknown(
    name: string,
    record: Rec | undefined,
    signal: AbortSignal,
  ): Promise<WorkResult | undefined> {
    if (record === undefined) return undefined;
    const current = await this.#tools.clusterApi.get(this.#kind.resource, { name }, signal);
    if (current?.metadata.uid === record.uid) return undefined;
    // A part that the API does not know, as after a database recovery, is kept while it is in use.
    if ((await this.#kind.isCarrying?.(record, signal)) === true) {
      if (current === undefined) return { recheckMs: resyncMs };
      throw carrying();
    }
    this.#tools.logger.info(
      { kind: this.#kind.resource.kind, name },
      'removing the leftovers of a deleted object',
    );
    await this.#tearDown(name, record, signal);
    return current === undefined ? undefined : { recheckMs: 0 };
  }

  async #tearDown(name: string, record: Rec, signal: AbortSignal): Promise<void> {
    await this.#kind.tearDown(name, record, signal);
    await this.#kind.records.remove(name);
  }

  async #report(stored: T, part: Part | undefined, signal: AbortSignal): Promise<void> {
    const entry = part && { ...part, observedGeneration: stored.metadata.generation };
    await reportMemberStatusEntry(this.#tools, this.#kind.resource, stored, entry, signal);
  }
}

/** Without the record, the part's location and existence are unknown, so an operator must check that its disks are mounted. */
function unreadable({ kind, metadata: { name } }: Reconcilable, cause: unknown): HostError {
  const advice = 'with all its disks mounted, remove that file: it is rewritten, and existing data is kept';
  return new HostError('NotSupported', `looking for ${kind} ${name} on this host: ${advice}`, { cause });
}

/**
 * Returns a filter for the changes that concern this member. The other members' entries in the status do
 * not, and they change often in a large cluster.
 */
export function changeAffectsMember(memberName: string) {
  return createChangePredicate((object: WithMemberParts<{ readonly name: string }>) =>
    whatMatters(object, memberName),
  );
}

/** Returns a filter for the changes that concern this member's instances, of which there may be a thousand. */
export function changeAffectsInstancesOn(memberName: string) {
  return createChangePredicate((object: WithMemberParts<{ readonly name: string }>) =>
    whatServes(object, memberName),
  );
}

function whatMatters(object: WithMemberParts<{ readonly name: string }>, memberName: string) {
  const { metadata, status } = object;
  return {
    ...whatServes(object, memberName),
    deletionTimestamp: metadata.deletionTimestamp,
    // For a shared pool, one member waits until all the others have removed their parts.
    isLast: metadata.deletionTimestamp !== undefined && status?.members?.length === 1,
    // Only the reason is compared: the message lists users, which change all over the cluster.
    use: status?.conditions?.find(({ type }) => type === 'InUse')?.reason,
  };
}

/** Omits the other members' parts and the conditions that summarize them. The generation covers changes of the spec. */
function whatServes(
  { metadata, status = {} }: WithMemberParts<{ readonly name: string }>,
  memberName: string,
) {
  const { members = [], conditions: _conditions, ...own } = status;
  const { uid, generation } = metadata;
  return { uid, generation, own, part: members.find(({ name }) => name === memberName) };
}

function carrying(): HostError {
  return new HostError('InUse', 'running instances are using it');
}
