import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import { valueAt } from '../../base/json-object.ts';
import type { Drift } from '../git/find-drift.ts';

export type ContestedField = NonNullable<GitRepositoryStatus['contested']>[number];

/** The reverts of one field, or the recreations of one object. Times are monotonic. */
interface Fight {
  subject: Omit<ContestedField, 'nextRevertAt'>;
  /** The latest reverts, oldest first. */
  revertsAtMs: readonly number[];
  backoffs: number;
  /** Set from when a revert is put off until the field matches its manifest again. */
  backoff: { readonly untilMs: number; readonly until: string } | undefined;
  /** How long the other writer took to change the field again. */
  reactionMs: number;
  reportedUntilMs: number;
  forgottenAtMs: number;
}

const allowedReverts = 3;
const windowMs = 300_000;
const delay = { firstMs: 10_000, maxMs: 300_000 };
/** An ephemeral instance that ran for longer has done its work, and is recreated at once. */
const quickExitMs = 60_000;
const shortestCalmMs = 15_000;
/** Stands for the object's existence among its fields. */
const existence = '';

/** Counts the reverts of one source of manifests, and decides which of them to put off. */
export class FightLedger {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'now'>;
  /** By object key, and then by field. */
  readonly #fights = new Map<string, Map<string, Fight>>();
  #request: unknown;
  #isRequested = false;

  constructor(clock: Pick<Clock, 'monotonicMs' | 'now'>) {
    this.#clock = clock;
  }

  /**
   * `request` identifies the manifests, and the last request to apply them. A new one is applied in full, and ends the
   * reports. The counts stay, so a fight that goes on is reported again at its next move.
   */
  beginPass(request: unknown): void {
    const nowMs = this.#clock.monotonicMs();
    this.#isRequested ||= request !== this.#request;
    this.#request = request;
    for (const [key, fields] of this.#fights) {
      for (const [field, fight] of fields) {
        if (this.#isRequested && fight.backoff !== undefined) endBackoff(fight, nowMs);
        if (this.#isRequested) fight.reportedUntilMs = -Infinity;
        if (fight.backoff === undefined && nowMs >= fight.forgottenAtMs) fields.delete(field);
      }
      if (fields.size === 0) this.#fights.delete(key);
    }
  }

  /** Marks the request as carried out. Later writes are reverts. */
  endRequest(): void {
    this.#isRequested = false;
  }

  clear(): void {
    this.#fights.clear();
  }

  /** Whether the object's next revert may have to wait. */
  mayBackOff(key: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    const fights = this.#fights.get(key)?.values() ?? [];
    return !this.#isRequested && [...fights].some((fight) => isHeated(fight, nowMs));
  }

  /** Records how the object differs now. Returns the part of that drift which must not be reverted yet. */
  putOff(key: string, drift: Drift | undefined): Drift | undefined {
    const nowMs = this.#clock.monotonicMs();
    const differing = drift === undefined ? [] : (drift.fields ?? [existence]);
    const waiting: string[] = [];
    for (const [field, fight] of this.#fights.get(key) ?? []) {
      if (!differing.includes(field)) {
        if (fight.backoff !== undefined) endBackoff(fight, nowMs);
      } else if (isHeated(fight, nowMs)) {
        if (drift?.managers !== undefined) fight.subject = { ...fight.subject, managers: drift.managers };
        if (nowMs < (fight.backoff ?? this.#beginBackoff(fight)).untilMs) waiting.push(field);
      }
    }
    if (drift === undefined || waiting.length === 0) return undefined;
    return drift.fields === undefined ? drift : { ...drift, fields: waiting };
  }

  /** Records a write that has changed or created the object. */
  noteWrite(key: string, { object, fields, managers }: Drift, written: KubernetesObject): void {
    const ephemeral =
      fields === undefined && written.kind === 'Instance' && valueAt(written, ['spec', 'ephemeral']) === true;
    // The first run of an ephemeral instance counts too, because it backs off from its first quick exit.
    if (this.#isRequested && !ephemeral) return;
    const nowMs = this.#clock.monotonicMs();
    const known = this.#fights.get(key) ?? new Map<string, Fight>();
    this.#fights.set(key, known);
    for (const field of fields ?? [existence]) {
      const fight = known.get(field) ?? buildFight(object);
      known.set(field, fight);
      fight.subject = {
        ...fight.subject,
        ...(field === existence ? { ephemeral: ephemeral || undefined } : { field }),
        ...(managers && { managers }),
      };
      fight.revertsAtMs = [...fight.revertsAtMs, nowMs].slice(-allowedReverts);
      if (fight.backoff !== undefined) endBackoff(fight, nowMs);
      fight.forgottenAtMs = nowMs + (ephemeral ? quickExitMs : windowMs);
    }
  }

  /** Returns the fights to report, by object key. */
  list(): readonly (readonly [key: string, ContestedField])[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#fights].flatMap(([key, fields]) =>
      [...fields.values()]
        .filter(({ backoff, reportedUntilMs }) => backoff !== undefined || nowMs < reportedUntilMs)
        .map(
          ({ subject, backoff }) =>
            [key, { ...subject, ...(backoff && { nextRevertAt: backoff.until }) }] as const,
        ),
    );
  }

  hasRevertedSince(atMs: number): boolean {
    return this.#listAll().some(({ revertsAtMs }) => revertsAtMs.some((revertAtMs) => revertAtMs >= atMs));
  }

  /** Forgets the objects that are no longer in the manifests. */
  retain(keys: ReadonlySet<string>): void {
    for (const key of this.#fights.keys()) if (!keys.has(key)) this.#fights.delete(key);
  }

  /** Returns the time until the next revert is due or the next report ends. Times that passed during the pass count too. */
  findRecheckMs(passBeganAtMs: number): number | undefined {
    const nextMs = this.#listAll()
      .map(({ backoff, reportedUntilMs }) => backoff?.untilMs ?? reportedUntilMs)
      .filter((atMs) => atMs > passBeganAtMs)
      .reduce((earliest, atMs) => Math.min(earliest, atMs), Infinity);
    return nextMs === Infinity ? undefined : Math.max(1, Math.ceil(nextMs - this.#clock.monotonicMs()));
  }

  #listAll(): IteratorObject<Fight> {
    return this.#fights.values().flatMap((fields) => fields.values());
  }

  #beginBackoff(fight: Fight): NonNullable<Fight['backoff']> {
    const nowMs = this.#clock.monotonicMs();
    const delayMs = Math.min(delay.maxMs, delay.firstMs * 2 ** fight.backoffs);
    fight.backoffs += 1;
    fight.reactionMs = nowMs - (fight.revertsAtMs.at(-1) ?? nowMs);
    fight.backoff = { untilMs: nowMs + delayMs, until: formatTimestamp(this.#clock.now() + delayMs) };
    return fight.backoff;
  }
}

function buildFight(object: string): Fight {
  const times = { reactionMs: 0, reportedUntilMs: -Infinity, forgottenAtMs: -Infinity };
  return { subject: { object }, revertsAtMs: [], backoffs: 0, backoff: undefined, ...times };
}

function isHeated({ subject, revertsAtMs, backoffs }: Fight, nowMs: number): boolean {
  if (backoffs > 0 || subject.ephemeral === true) return true;
  return revertsAtMs.filter((atMs) => nowMs - atMs < windowMs).length >= allowedReverts;
}

/** The report stays for twice as long as the other writer took to react, so that it does not flap between moves. */
function endBackoff(fight: Fight, nowMs: number): void {
  const memoryMs = fight.subject.ephemeral === true ? quickExitMs : windowMs;
  fight.backoff = undefined;
  fight.reportedUntilMs = nowMs + Math.min(memoryMs, Math.max(shortestCalmMs, 2 * fight.reactionMs));
  fight.forgottenAtMs = nowMs + memoryMs;
}
