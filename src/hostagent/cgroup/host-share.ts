import { readFile, writeFile } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { basename, join } from 'node:path';
import { allocatableMemoryBytes } from '../../api/placement/allocatable.ts';
import { describeError } from '../../base/describe-error.ts';
import { isAccessible } from '../../base/is-accessible.ts';

/** The combined limits of all instances on this member. The rest is reserved for the host. */
export interface CombinedInstanceLimits {
  readonly memoryBytes: number;
  /** Includes threads. */
  readonly processCount: number;
  /** The limit of an instance that sets none. */
  readonly processesEach: number;
}

const processesEachMax = 16_384;

/** `host.processCount` is the kernel's maximum. */
export function computeCombinedLimits(host: {
  readonly memoryBytes: number;
  readonly processCount: number;
}): CombinedInstanceLimits {
  const processCount = Math.floor(host.processCount * 0.8);
  return {
    memoryBytes: allocatableMemoryBytes(host.memoryBytes),
    processCount,
    processesEach: Math.min(Math.floor(processCount / 4), processesEachMax),
  };
}

export async function readCombinedLimits(): Promise<CombinedInstanceLimits> {
  const limits = await Promise.all(
    ['pid_max', 'threads-max'].map(async (name) =>
      Number(await readFile(`/proc/sys/kernel/${name}`, 'utf8')),
    ),
  );
  return computeCombinedLimits({ memoryBytes: totalmem(), processCount: Math.min(...limits) });
}

/** Each controller's files, under their cgroup v2 and v1 names. */
const files = {
  memory: [
    { limit: 'memory.max', usage: 'memory.current' },
    { limit: 'memory.limit_in_bytes', usage: 'memory.usage_in_bytes' },
  ],
  pids: [{ limit: 'pids.max', usage: 'pids.current' }],
} as const;

/**
 * Sets the limits on the parent cgroup of all instances, which exists only while an instance runs. Returns a
 * message for each limit that could not be set.
 */
export async function applyCombinedLimits(
  directories: readonly string[],
  share: CombinedInstanceLimits,
): Promise<readonly string[]> {
  const present = await Promise.all(directories.map((directory) => isAccessible(directory)));
  if (!present.includes(true)) return [];
  const problems = [
    await limit('memory', directories, share.memoryBytes),
    await limit('pids', directories, share.processCount),
  ];
  return problems.filter((problem) => problem !== undefined);
}

async function limit(
  controller: keyof typeof files,
  directories: readonly string[],
  max: number,
): Promise<string | undefined> {
  for (const directory of directories) {
    for (const file of files[controller]) {
      if (!(await isAccessible(join(directory, file.limit)))) continue;
      try {
        return await lowerLimit(join(directory, file.limit), join(directory, file.usage), max);
      } catch (error) {
        return `${file.limit} cannot be set: ${describeError(error)}`;
      }
    }
  }
  return `the ${controller} cgroup controller is not available to them`;
}

async function lowerLimit(file: string, usageFile: string, max: number): Promise<string | undefined> {
  if ((await readFile(file, 'utf8')).trim() === `${max}`) return undefined;
  const used = Number(await readFile(usageFile, 'utf8'));
  // A limit below the current usage would make the kernel kill processes at once.
  if (used > max)
    return `${basename(file)} is not set: instances already use ${used}, and the limit would be ${max}`;
  await writeFile(file, `${max}`);
  return undefined;
}
