import type { Clock } from '../../../../base/clock.ts';

// Timers fire late, so up to this much lost time may be made up in a burst.
const burstMs = 50;

/** One rate limit for several streams. QEMU's limits are per stream, so they add up, and they also apply to a paused guest. */
export class SpeedLimit {
  readonly #clock: Clock;
  #bytesPerSecond: number;
  #freeAtMs = -Infinity;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Resolves when that many bytes may be sent. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    if (this.#bytesPerSecond === Infinity) return;
    const nowMs = this.#clock.monotonicMs();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs - burstMs) + (1_000 * bytes) / this.#bytesPerSecond;
    if (this.#freeAtMs > nowMs) await this.#clock.sleep(this.#freeAtMs - nowMs, signal);
  }

  lift(): void {
    this.#bytesPerSecond = Infinity;
  }
}
