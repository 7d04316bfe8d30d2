import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readKernelFile } from '../exec/read-kernel-file.ts';
import { findCgroupFile } from './cgroup-files.ts';

// A guest can create any number of cgroups.
const cgroupsMax = 512;

/** The number of processes that the OOM killer has ended on this host. While it stays the same, so does that of each cgroup. */
export function countHostOomKills(): number {
  return readCounter('/proc/vmstat');
}

export function countOomKills(cgroups: readonly string[]): number {
  const legacy = findCgroupFile(cgroups, 'memory.oom_control');
  if (legacy === undefined) return readCounter(findCgroupFile(cgroups, 'memory.events') ?? '');
  // cgroup v1 counts a kill only in the cgroup of the process.
  const directories = [dirname(legacy)];
  for (const directory of directories)
    directories.push(...listSubdirectories(directory).slice(0, cgroupsMax - directories.length));
  return directories.reduce((sum, directory) => sum + readCounter(join(directory, 'memory.oom_control')), 0);
}

/**
 * Returns a counter that grows when the cgroup's own limit causes a kill, unlike one in the guest or a shortage on the host.
 * cgroup v1 only counts how often the limit was reached.
 */
export function countOwnLimitHits(cgroups: readonly string[]): number {
  const read = (file: string): string => readKernelFile(findCgroupFile(cgroups, file) ?? '') ?? '';
  const events = /^oom (\d+)$/m.exec(read('memory.events.local'))?.[1];
  return Number(events ?? Number(read('memory.failcnt')) + Number(read('memory.memsw.failcnt')));
}

/** Returns for how long all processes have waited for memory: in percent of the last minute, and in total. Undefined without PSI. */
export function readMemoryStall(
  cgroups: readonly string[],
): { readonly percent: number; readonly seconds: number } | undefined {
  const found = /^full .*avg60=(\S+) .*total=(\d+)/m.exec(
    readKernelFile(findCgroupFile(cgroups, 'memory.pressure') ?? '') ?? '',
  );
  return found === null ? undefined : { percent: Number(found[1]), seconds: Number(found[2]) / 1e6 };
}

function readCounter(path: string): number {
  return Number(/^oom_kill (\d+)$/m.exec(readKernelFile(path) ?? '')?.[1] ?? 0);
}

function listSubdirectories(directory: string): readonly string[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => join(directory, name));
  } catch {
    return []; // it has just been removed
  }
}
