import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { watchdogMs } from '../../api/healing/run-lease.ts';
import type { Clock } from '../../base/clock.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError } from '../exec/host-error.ts';
import { readText } from '../exec/read-text.ts';
import { cgroupBaseOf } from '../cgroup/cgroup-places.ts';
import type { LeaseWatchdog } from './guard.ts';
import { leaseDirectoryOf } from './lease-directory.ts';

export interface WatchdogProcessDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  /** The directory of the member's instances. */
  readonly directory: string;
}

const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-guard');
const lookEveryMs = 100;
// The guard reports four times a second.
const silentMs = 1_000;
const timeoutMs = 5_000;

/**
 * Runs the guard as a separate process; `native/muster-guard/muster-guard.c` describes its files. They are in
 * memory, so the synchronous calls here do not block.
 */
export function createWatchdogProcess({ commands, clock, directory }: WatchdogProcessDeps): LeaseWatchdog {
  const dir = leaseDirectoryOf(directory);
  const names = existsSync(dir) ? readdirSync(dir).filter((name) => !name.startsWith('.')) : [];
  const leases = new Map(names.map((name) => [name, Number(readFileSync(join(dir, name), 'utf8')) * 1_000]));
  const nowMs = (): number => uptime() * 1_000;

  function write(name: string, text: string): void {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    writeFileSync(join(dir, '.draft'), `${text}\n`);
    renameSync(join(dir, '.draft'), join(dir, name));
  }

  return {
    nowMs,
    list: () => leases,
    put(name, untilMs) {
      const seconds = Math.floor(untilMs / 1_000);
      write(name, `${seconds}`);
      leases.set(name, seconds * 1_000);
    },
    remove(name) {
      if (!leases.delete(name)) return;
      rmSync(join(dir, name), { force: true });
      if (leases.size === 0) rmSync(join(dir, '.watchdog'), { force: true });
    },
    async confirm(watchdog, signal) {
      write('.watchdog', watchdog ?? '');
      // The uptime clock is truncated to hundredths of a second.
      const askedMs = nowMs() + 10;
      while (nowMs() - askedMs < timeoutMs) {
        const [, roundMs = 0, said = ''] = /^(\d+) (.*)/.exec(await readText(join(dir, '.report'))) ?? [];
        if (Number(roundMs) > askedMs) {
          return said === 'armed' || said === ''
            ? { isArmed: said === 'armed' }
            : { isArmed: false, problem: said };
        }
        const args = [dir, cgroupBaseOf(directory), `${watchdogMs / 1_000}`, directory];
        if (nowMs() - Number(roundMs) > silentMs) await commands.run({ program, args }, signal);
        await clock.sleep(lookEveryMs, signal);
      }
      throw new HostError('Timeout', `waiting for muster-guard: it reports nothing in ${dir}`);
    },
  };
}
