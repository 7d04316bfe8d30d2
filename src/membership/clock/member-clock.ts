import type { Clock } from '../../base/clock.ts';
import { toleranceMs } from './evaluate-clock.ts';

/**
 * - `trusted`: the host's clock is used.
 * - `unchecked`: it has just jumped, and the expected time is used until the other members have been asked.
 * - `outvoted`: the majority's time is used.
 * - `unconfirmed`: nothing confirms or refutes the jump. The host's clock is used, except by `nowLowerBound` and `nowUpperBound`.
 */
export type ClockTrust = 'outvoted' | 'trusted' | 'unchecked' | 'unconfirmed';

/** A clock that shows less has lost its battery. */
const earliestPlausibleMs = Date.UTC(2_025, 0);

/** The wall clock of all parts of a member. It notices a jump of the host's clock at its next reading, by the monotonic one. */
export class MemberClock implements Clock {
  readonly host: Clock;
  readonly monotonicMs: Clock['monotonicMs'];
  readonly sleep: Clock['sleep'];
  readonly after: Clock['after'];
  readonly #listeners = new Set<() => void>();
  #trust: ClockTrust = 'trusted';
  /** The expected time minus the monotonic clock. */
  #baseMs: number;

  constructor(host: Clock, expectedMs: number) {
    this.host = host;
    this.monotonicMs = () => host.monotonicMs();
    this.sleep = (ms, signal) => host.sleep(ms, signal);
    this.after = (ms, callback) => host.after(ms, callback);
    this.#baseMs = expectedMs - host.monotonicMs();
  }

  readonly now = (): number => {
    const hostMs = this.host.now();
    const skewMs = this.#follow(hostMs);
    return this.#trust === 'unconfirmed' && hostMs >= earliestPlausibleMs ? hostMs : hostMs - skewMs;
  };

  readonly expectedNow = (): number | undefined =>
    this.#trust === 'unconfirmed' ? Math.round(this.#baseMs + this.monotonicMs()) : undefined;

  /** `skewMs` is the host's clock minus the expected time. */
  read(): { readonly skewMs: number; readonly trust: ClockTrust } {
    const skewMs = this.#follow(this.host.now());
    return { skewMs, trust: this.#trust };
  }

  /** Takes a time that something beside this host's clock has confirmed, with the monotonic time of its reading. */
  confirm(timeMs: number, monotonicMs: number): void {
    const shiftMs = timeMs - monotonicMs - this.#baseMs;
    // Otherwise the time would wander with the precision of each reading.
    if (Math.abs(shiftMs) > toleranceMs / 10) this.#baseMs += shiftMs;
    if (this.read().trust !== 'trusted') this.#setTrust('outvoted');
  }

  /** Ends a check that found no majority. */
  leaveUnconfirmed(): void {
    if (this.read().trust === 'unchecked') this.#setTrust('unconfirmed');
  }

  /** Calls back when the trust changes. */
  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => void this.#listeners.delete(changed);
  }

  /** Follows the host's clock while it is close to the expected time. Returns its skew. */
  #follow(hostMs: number): number {
    const skewMs = hostMs - this.#baseMs - this.monotonicMs();
    if (Math.abs(skewMs) <= toleranceMs) {
      this.#baseMs += skewMs;
      this.#setTrust('trusted');
      return 0;
    }
    if (this.#trust === 'trusted') this.#setTrust('unchecked');
    return Math.round(skewMs);
  }

  #setTrust(trust: ClockTrust): void {
    if (trust === this.#trust) return;
    this.#trust = trust;
    for (const listener of this.#listeners) listener();
  }
}
