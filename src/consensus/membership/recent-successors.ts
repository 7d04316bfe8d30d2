import type { Clock } from '../../base/clock.ts';

const backoffMs = { initial: 10_000, max: 600_000 };
// A transfer that comes this long after the end of the last wait is not a repetition.
const quietMs = 30_000;

/**
 * The members to which this one has lately tried to transfer the leadership. Each attempt ends a term, and with it all that
 * the controllers have observed, so a leader that repeated it at once would do nothing else. The outcome plays no part:
 * dqlite reports success once this member is deposed, and a successor may hand the leadership straight back.
 */
export class RecentSuccessors {
  readonly #clock: Clock;
  readonly #waits = new Map<string, { readonly waitMs: number; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(member: string): void {
    const nowMs = this.#clock.monotonicMs();
    const last = this.#waits.get(member);
    const isRepeated = last !== undefined && nowMs < last.untilMs + quietMs;
    const waitMs = isRepeated ? Math.min(2 * last.waitMs, backoffMs.max) : backoffMs.initial;
    this.#waits.set(member, { waitMs, untilMs: nowMs + waitMs });
  }

  has(member: string): boolean {
    return (this.#waits.get(member)?.untilMs ?? -Infinity) > this.#clock.monotonicMs();
  }
}
