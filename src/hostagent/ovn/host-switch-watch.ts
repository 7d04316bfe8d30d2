import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isAccessible } from '../../base/is-accessible.ts';
import type { Clock } from '../../base/clock.ts';
import { readText } from '../exec/read-text.ts';

const restartMs = 2 * 60_000;

/**
 * Distinguishes a host whose Open vSwitch is restarting from a host that runs none. A second ovs-vswitchd,
 * started in that gap, would compete with the host's for the kernel's datapath from then on.
 */
export class HostSwitchWatch {
  readonly #clock: Clock;
  readonly #runDirectory: string;
  #hasBeenSeen = false;
  #missingSinceMs: number | undefined;

  constructor(clock: Clock, runDirectory: string) {
    this.#clock = clock;
    this.#runDirectory = runDirectory;
  }

  noteRunning(): void {
    this.#hasBeenSeen = true;
    this.#missingSinceMs = undefined;
  }

  /**
   * Whether the host's ovs-vswitchd is probably restarting. Call this while it is not running. True for at
   * most two minutes in a row.
   */
  async isExpectedBack(): Promise<boolean> {
    const nowMs = this.#clock.monotonicMs();
    this.#missingSinceMs ??= nowMs;
    return nowMs - this.#missingSinceMs < restartMs && (this.#hasBeenSeen || (await this.#hasJustEnded()));
  }

  /** Detects a recent exit of ovs-vswitchd when musterd has itself just started, as when one upgrade restarts both. */
  async #hasJustEnded(): Promise<boolean> {
    const pid = Number(await readText(join(this.#runDirectory, 'ovs-vswitchd.pid')));
    // A crash leaves the pid file. A process that is alive belongs to another network namespace.
    if (pid > 0) return !(await isAccessible(`/proc/${pid}`));
    // An orderly stop removes the pid file, which updates the directory's modification time.
    const changedMs = (await stat(this.#runDirectory).catch(() => undefined))?.mtimeMs ?? -Infinity;
    return this.#clock.now() - changedMs < restartMs;
  }
}
