import type { Clock } from '../../base/clock.ts';

const backoffMs = { initial: 10_000, max: 600_000 };

/**
 * The members that have failed to take over the leadership from this one. Each attempt ends a term, and with it all that
 * the controllers know, so a leader that forgot a failure would try the same member for ever and do nothing else.
 */
export class FailedSuccessors {
  readonly #clock: Clock;
  readonly #failures = new Map<string, { readonly waitMs: number; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `transfer`, and records its outcome. */
  async attempt(successor: string, transfer: () => Promise<void>): Promise<void> {
    try {
      await transfer();
      this.#failures.delete(successor);
    } catch (error) {
      const last = this.#failures.get(successor);
      const waitMs = last === undefined ? backoffMs.initial : Math.min(2 * last.waitMs, backoffMs.max);
      this.#failures.set(successor, { waitMs, untilMs: this.#clock.monotonicMs() + waitMs });
      throw error;
    }
  }

  has(member: string): boolean {
    return (this.#failures.get(member)?.untilMs ?? -Infinity) > this.#clock.monotonicMs();
  }
}
