import { uptime } from 'node:os';
import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import { readText } from '../exec/read-text.ts';
import { cgroupBaseOf } from '../cgroup/cgroup-places.ts';

const root = '/run';

/**
 * Returns the directory with one file per leased instance, which holds the lease's expiry in seconds since boot. It is in
 * memory, so that a full or hung disk can neither end a lease nor block the guard. `directory` holds the member's instances.
 */
export function leaseDirectoryOf(directory: string): string {
  return join(root, cgroupBaseOf(directory));
}

/** Returns the lease check for the boot script. musterd checks before the start, but may have stalled for any time since. */
export function buildLeaseCheck(file: string): string {
  return `if { read -r ends <'${file}'; } 2>/dev/null && IFS=. read -r now _ </proc/uptime && [ "$now" -ge "$ends" ]; then
  echo 'its run lease has ended' >&2
  exit 1
fi`;
}

/**
 * Throws if the run lease has expired for a VM that is paused in this cgroup. After this check, the guard finds the VM in time.
 */
export async function refuseEndedLease(cgroup: string): Promise<void> {
  const ends = await readText(join(root, cgroup));
  if (ends !== '' && Number(ends) <= uptime())
    throw new HostError('Busy', 'starting it: its run lease has ended');
}
