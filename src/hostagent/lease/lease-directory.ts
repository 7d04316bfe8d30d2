import { uptime } from 'node:os';
import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import { readText } from '../exec/read-text.ts';
import { cgroupBaseOf } from '../cgroup/cgroup-places.ts';

const root = '/run';

/**
 * Has a file for each instance under a lease, with the second since the boot at which that ends. It is in memory: a disk that is
 * full or hangs must neither end a lease nor hold up the guard. `directory` is that of the member's instances.
 */
export function leaseDirectoryOf(directory: string): string {
  return join(root, cgroupBaseOf(directory));
}

/** For the script that each boot runs. musterd has asked before the start, but may have stood still since for any time. */
export function buildLeaseCheck(file: string): string {
  return `if { read -r ends <'${file}'; } 2>/dev/null && IFS=. read -r now _ </proc/uptime && [ "$now" -ge "$ends" ]; then
  echo 'its run lease has ended' >&2
  exit 1
fi`;
}

/** The same for what waits, paused, in this cgroup of an instance. From here on the guard finds it in time. */
export async function refuseEndedLease(cgroup: string): Promise<void> {
  const ends = await readText(join(root, cgroup));
  if (ends !== '' && Number(ends) <= uptime())
    throw new HostError('Busy', 'starting it: its run lease has ended');
}
