import type { Clock } from '../../../base/clock.ts';
import { oneAtATime } from '../../../base/keyed-mutex.ts';
import type { InstanceObservation } from '../driver.ts';
import type { QmpMonitor } from './monitor.ts';

const statusMs = 1_000;
// QEMU cannot resume from these states.
const deadEnds: ReadonlySet<unknown> = new Set(['internal-error', 'shutdown']);

interface Pausable {
  /** Whether the VM has a recorded QEMU that is running. */
  isUp(): Promise<boolean>;
  /** Whether a live move has sent the whole VM. The target may then be writing to its disks, so only a thaw resumes it. */
  hasLeft(): boolean;
  /** If this fails, the VM stays paused. */
  beforeRun(signal: AbortSignal): Promise<void>;
}

/**
 * Pauses and resumes a VM, which runs unless it is frozen or a copy has paused it. The state is read from QEMU,
 * which also pauses by itself when the pool is full. A thaw then retries the write.
 */
export class VmPauseController {
  readonly #clock: Clock;
  readonly #monitor: QmpMonitor;
  readonly #machine: Pausable;
  readonly #serially = oneAtATime();
  /** The last observed state or, during copies, the state to restore after them. */
  #isFrozen = false;
  #copyCount = 0;
  #stillSinceMs = 0;
  #stillBeforeMs = 0;

  constructor(clock: Clock, monitor: QmpMonitor, machine: Pausable) {
    this.#clock = clock;
    this.#monitor = monitor;
    this.#machine = machine;
  }

  get isStill(): boolean {
    return this.#copyCount > 0;
  }

  /** The total time for which copies have paused the VM. */
  get stillMs(): number {
    return this.#stillBeforeMs + (this.isStill ? this.#clock.monotonicMs() - this.#stillSinceMs : 0);
  }

  /** Returns undefined if QEMU does not respond in time. */
  async readStatus(signal: AbortSignal): Promise<unknown> {
    return (await this.#monitor.read('query-status', signal, statusMs).catch(() => undefined))?.['status'];
  }

  async observe(signal: AbortSignal): Promise<Pick<InstanceObservation, 'hasCrashed' | 'isFrozen'>> {
    const status = this.#copyCount === 0 ? await this.readStatus(signal) : undefined;
    if (status !== undefined && this.#copyCount === 0) this.#isFrozen = status !== 'running';
    return { isFrozen: this.#isFrozen, ...(deadEnds.has(status) ? { hasCrashed: true } : {}) };
  }

  /** Freezes or thaws the VM. While a disk copy has paused it, the request is only recorded, and applied afterwards. */
  setFrozen(isWanted: boolean, signal: AbortSignal): Promise<void> {
    return this.#serially(async () => {
      if (this.#copyCount === 0)
        await (isWanted ? this.#monitor.ask('stop', {}, signal) : this.#resume(signal));
      this.#isFrozen = isWanted;
    });
  }

  /** Runs the work while nothing can resume the VM. */
  withoutChange(work: () => Promise<void>): Promise<void> {
    return this.#serially(work);
  }

  /** See `InstanceDriver.whileQuiesced`. It also keeps a VM paused that is started during the work. */
  async whileQuiesced(maxMs: number, work: () => Promise<void>): Promise<boolean> {
    const { signal } = new AbortController();
    let ended: Promise<void> | undefined;
    const end = (): Promise<void> => (ended ??= this.#serially(() => this.#endCopy(signal)));
    const cancel = this.#clock.after(maxMs, () => void end());
    try {
      await this.#serially(() => this.#beginCopy(signal));
      await work();
      return ended === undefined;
    } finally {
      cancel();
      await end();
    }
  }

  async #beginCopy(signal: AbortSignal): Promise<void> {
    if (!this.isStill) this.#stillSinceMs = this.#clock.monotonicMs();
    this.#copyCount += 1;
    if (!(await this.#machine.isUp())) return;
    if (this.#copyCount === 1)
      this.#isFrozen = (await this.#monitor.read('query-status', signal))['status'] !== 'running';
    // QEMU flushes the disks when it pauses.
    await this.#monitor.ask('stop', {}, signal);
  }

  async #endCopy(signal: AbortSignal): Promise<void> {
    if (this.#machine.hasLeft()) this.#isFrozen = true;
    // If this fails, either the VM has exited, or the next reconcile finds it frozen and thaws it.
    if (this.#copyCount === 1 && !this.#isFrozen) await this.#resume(signal).catch(() => undefined);
    if (this.#copyCount === 1) this.#stillBeforeMs = this.stillMs;
    this.#copyCount -= 1;
  }

  async #resume(signal: AbortSignal): Promise<void> {
    await this.#machine.beforeRun(signal);
    await this.#monitor.ask('cont', {}, signal);
  }
}
