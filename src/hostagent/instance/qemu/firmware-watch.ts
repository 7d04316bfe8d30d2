import type { Clock } from '../../../base/clock.ts';
import { asObject } from '../../../base/json-object.ts';
import type { InstanceObservation } from '../driver.ts';
import type { MachineStart } from './machine-state.ts';
import type { QmpMonitor } from './monitor.ts';

/** Firmware needs seconds to reach the disks, even under emulation on a busy host. */
const firmwareMs = 180_000;
const answerMs = 1_000;

/** Detects a VM whose firmware hangs. That prints nothing, and QEMU reports such a VM as running. */
export class FirmwareHangDetector {
  readonly #clock: Clock;
  readonly #monitor: Pick<QmpMonitor, 'ask'>;
  #watched: { readonly atMs: number; sinceMs: number; state: 'booted' | 'hung' | 'unknown' } | undefined;

  constructor(clock: Clock, monitor: Pick<QmpMonitor, 'ask'>) {
    this.#clock = clock;
    this.#monitor = monitor;
  }

  async observe(
    { atMs, isBoot }: Pick<MachineStart, 'atMs' | 'isBoot'>,
    isFrozen: boolean,
    signal: AbortSignal,
  ): Promise<Pick<InstanceObservation, 'isFirmwareHung'>> {
    // A resumed guest may be idle, and its new QEMU has then counted no reads.
    if (isBoot !== true) return {};
    const nowMs = this.#clock.monotonicMs();
    if (this.#watched?.atMs !== atMs) this.#watched = { atMs, sinceMs: nowMs, state: 'unknown' };
    const watched = this.#watched;
    if (isFrozen) watched.sinceMs = nowMs;
    if (watched.state === 'booted' || nowMs - watched.sinceMs < firmwareMs) return {};
    const drives = await this.#monitor.ask('query-blockstats', {}, signal, answerMs).catch(() => undefined);
    if (Array.isArray(drives)) watched.state = drives.some(hasGuestRead) ? 'booted' : 'hung';
    return watched.state === 'hung' ? { isFirmwareHung: true } : {};
  }
}

// QEMU does not count the reads of the firmware's flash here.
function hasGuestRead(drive: unknown): boolean {
  return Number(asObject(asObject(drive)['stats'])['rd_operations']) > 0;
}
