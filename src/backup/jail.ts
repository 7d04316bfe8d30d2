import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { constants } from 'node:fs';
import { join } from 'node:path';
import { isAccessible } from '../base/is-accessible.ts';
import { findReleaseRoot } from '../base/release-root.ts';

const jailProgram = join(findReleaseRoot(import.meta.url), 'build', 'muster-vm');
/** The user ID of restic's jail, just above those of git's jails. It is fixed, because the cache outlives the process. */
export const resticUser = 2_100_000_000;
export const jailEnvironment = { PATH: '/usr/bin:/bin' };

/** The jail needs root, and a helper that only the Debian package has. */
export async function canJail(): Promise<boolean> {
  return process.getuid?.() === 0 && (await isAccessible(jailProgram));
}

/** Returns the arguments of `nice` that start a jail. Its options, `--` and the command follow. `limits` are flags of prlimit. */
export function buildJailArgs(user: number, limits: readonly string[] = []): readonly string[] {
  return [
    // The database and the instances get the CPU first, and the OOM killer picks the jail first.
    ...['choom', '--adjust=500', '--', 'prlimit', '--core=0', ...limits, '--'],
    ...[jailProgram, 'jail', `--user=${user}`],
  ];
}

/** Starts a short job in a jail. `words` begin with those of `buildJailArgs`. */
export function spawnJailed(
  words: readonly string[],
  options: Required<Pick<SpawnOptions, 'signal' | 'stdio' | 'timeout'>>,
): ChildProcess {
  return spawn('nice', words, { ...options, env: jailEnvironment, killSignal: 'SIGKILL' });
}

/** Searches PATH as spawn would, and then the system's directories, because the jail needs a program's path. */
export async function findProgram(name: string): Promise<string | undefined> {
  // oxlint-disable-next-line muster/no-environment -- this does the search that spawn would
  const searched = (process.env['PATH'] ?? '').split(':').filter((one) => one.startsWith('/'));
  for (const directory of [...searched, '/usr/bin', '/usr/sbin', '/sbin'])
    if (await isAccessible(join(directory, name), constants.X_OK)) return join(directory, name);
  return undefined;
}
