import { once } from 'node:events';
import { join } from 'node:path';
import { canJail, describeJail, resticUser, spawnJailed } from '../jail.ts';

const repairMs = 5 * 60_000;
// A cached file is named after the SHA-256 of its content. One that is still being written has another name.
const script = `
  find /disk/restic -type f -regextype posix-extended -regex '.*/[0-9a-f]{64}' |
    while read -r file; do [ "$(sha256sum <"$file")" = "\${file##*/}  -" ] || rm -f "$file"; done`;

/**
 * Removes the damaged files from restic's cache. restic does not sync them, and 0.14 fails on one in every later run. The rest
 * stays, because other restic processes may be using the cache, and a missing file is only a cache miss to them.
 */
export async function repairCache(workDirectory: string, signal: AbortSignal): Promise<void> {
  if (!(await canJail())) return;
  // Run the check inside the jail: its user controls the cache directory, so root must not walk it.
  const jail = [...describeJail(resticUser), `--disk=${join(workDirectory, 'cache')}`];
  const child = spawnJailed([...jail, '--', 'sh', '-c', script], {
    stdio: 'ignore',
    timeout: repairMs,
    signal,
  });
  await once(child, 'close');
  if (child.exitCode !== 0)
    throw new Error(`checking the cache of restic ended with ${child.signalCode ?? child.exitCode}`);
}
