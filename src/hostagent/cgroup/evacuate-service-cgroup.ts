import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { parseCgroupDirectories } from './cgroup-places.ts';

/** Directories in one cgroup hierarchy. */
export interface CgroupMove {
  readonly from: string;
  readonly to: string;
}

/** A sibling of the cgroups that hold the members' instances. */
const helpersCgroup = 'muster/helpers';

/** Returns a move for each hierarchy in which the process is in the cgroup of a system service. */
export function planCgroupMoves(mountInfo: string, processCgroups: string): readonly CgroupMove[] {
  const [, service] = /\/(system\.slice\/[^\n]*\.service)$/m.exec(processCgroups) ?? [];
  if (service === undefined) return [];
  return parseCgroupDirectories(mountInfo, processCgroups, service).map((from) => ({
    from,
    to: join(from.slice(0, -service.length), helpersCgroup),
  }));
}

/**
 * Moves the command broker out of musterd's systemd service, so that the daemons it starts (dnsmasq, Ceph, OVN) are outside too.
 * They outlive musterd by design, and systemd would report each as left over at every restart. Those that an earlier release left
 * in the service move as well. Synchronous, because it must finish before the broker gets a command.
 */
export function evacuateServiceCgroup(brokerPid: number, logger: Pick<Logger, 'warn'>): void {
  try {
    const mountInfo = readFileSync('/proc/self/mountinfo', 'utf8');
    for (const { from, to } of planCgroupMoves(mountInfo, readFileSync('/proc/self/cgroup', 'utf8'))) {
      mkdirSync(to, { recursive: true });
      const pids = readFileSync(join(from, 'cgroup.procs'), 'utf8').split('\n').map(Number);
      for (const pid of pids) if (pid > 0 && pid !== process.pid) moveHelper(pid, brokerPid, to);
    }
  } catch (error) {
    logger.warn({ reason: describeError(error) }, "helper processes remain in the service's cgroup");
  }
}

function moveHelper(pid: number, brokerPid: number, cgroup: string): void {
  try {
    // The other children, such as the database helper, end with musterd and belong to the service.
    const isChild = readFileSync(`/proc/${pid}/status`, 'utf8').includes(`\nPPid:\t${process.pid}\n`);
    if (pid === brokerPid || !isChild) writeFileSync(join(cgroup, 'cgroup.procs'), String(pid));
  } catch (error) {
    if (systemCodeOf(error) !== 'ENOENT' && systemCodeOf(error) !== 'ESRCH') throw error;
  }
}
