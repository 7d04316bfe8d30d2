import type { Clock } from '../../../../base/clock.ts';

// Timers fire late, and what that costs may be made up for.
const burstMs = 50;

/** One limit for several streams. QEMU has one for each, which would add up, and would hold for a paused guest too. */
export class SpeedLimit {
  readonly #clock: Clock;
  #bytesPerSecond: number;
  #freeAtMs = -Infinity;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Resolves when so many bytes may go. */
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
