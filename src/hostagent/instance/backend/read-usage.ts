import { join } from 'node:path';
import { readText } from '../../exec/read-text.ts';
import type { InstanceUsage, InterfaceUsage } from '../driver.ts';
import { countOomKills, readMemoryStall } from '../../cgroup/read-memory-events.ts';

/** The contents of cgroup files, by name. Empty for a file that this host lacks. */
export interface CgroupFileContents {
  readonly cpu: string;
  readonly memory: string;
  readonly memoryStat: string;
  readonly memoryLimit: string;
  readonly processes: string;
  readonly disk: string;
  readonly network: string;
}

/** Each entry is the cgroup v1 controller, which has its own hierarchy, followed by the possible file names. */
const files = {
  cpu: ['cpuacct', 'cpuacct.usage', 'cpu.stat'],
  memory: ['memory', 'memory.usage_in_bytes', 'memory.current'],
  memoryStat: ['memory', 'memory.stat'],
  memoryLimit: ['memory', 'memory.limit_in_bytes', 'memory.max'],
  processes: ['pids', 'pids.current'],
  disk: ['blkio', 'blkio.throttle.io_service_bytes_recursive', 'io.stat'],
} as const;

export async function readUsage(cgroups: readonly string[], pid: number): Promise<InstanceUsage> {
  const find = async ([controller, ...names]: readonly string[]): Promise<string> => {
    const likely = cgroups.filter((cgroup) => cgroup.includes(controller ?? ''));
    for (const directory of [...likely, ...cgroups]) {
      for (const name of names) {
        const text = await readText(join(directory, name));
        if (text !== '') return text;
      }
    }
    return '';
  };
  const names = Object.keys(files) as (keyof typeof files)[];
  const found = await Promise.all(names.map(async (name) => [name, await find(files[name])] as const));
  const texts = Object.fromEntries(found) as Omit<CgroupFileContents, 'network'>;
  return {
    ...parseUsage({ ...texts, network: await readText(`/proc/${pid}/net/dev`) }),
    oomKills: countOomKills(cgroups),
    memoryStallSeconds: readMemoryStall(cgroups)?.seconds,
  };
}

const unlimitedBytes = 2 ** 60; // cgroup v1 reports a huge number if there is no limit

export function parseUsage(texts: CgroupFileContents): InstanceUsage {
  const { cpu, memory, memoryStat, memoryLimit, processes, disk, network } = texts;
  const limit = Number(memoryLimit || 'max');
  // Inactive page cache is not counted, because the kernel reclaims it when the memory is needed.
  const spare =
    parseNumberAfterKey(memoryStat, 'total_inactive_file') ??
    parseNumberAfterKey(memoryStat, 'inactive_file') ??
    0;
  const microseconds = parseNumberAfterKey(cpu, 'usage_usec');
  return {
    cpuSeconds: microseconds === undefined ? Number(cpu) / 1e9 : microseconds / 1e6,
    memoryBytes: Math.max(0, Number(memory) - spare),
    ...(limit < unlimitedBytes ? { memoryLimitBytes: limit } : {}),
    processCount: Number(processes),
    disk: {
      readBytes: sumOf(disk, /Read (\d+)|rbytes=(\d+)/g),
      writtenBytes: sumOf(disk, /Write (\d+)|wbytes=(\d+)/g),
    },
    interfaces: parseInterfaces(network),
  };
}

export function parseNumberAfterKey(text: string, name: string): number | undefined {
  const found = new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1];
  return found === undefined ? undefined : Number(found);
}

function sumOf(text: string, pattern: RegExp): number {
  return [...text.matchAll(pattern)].reduce((sum, [, old, unified]) => sum + Number(old ?? unified), 0);
}

// The container's root can create any number of interfaces, and each would become a series in Prometheus.
const interfacesMax = 64;

export function parseInterfaces(
  text: string,
  isWanted: (name: string) => boolean = () => true,
): Readonly<Record<string, InterfaceUsage>> {
  const lines = text.split('\n').map((line) => /^\s*([^\s:]+):\s*(.*)$/.exec(line));
  const entries = lines.flatMap((line) => {
    const [, name = '', figures = ''] = line ?? [];
    const numbers = figures.trim().split(/\s+/).map(Number);
    if (name === '' || name === 'lo' || !isWanted(name)) return [];
    const describe = (at: number) => ({
      bytes: numbers[at] ?? 0,
      packets: numbers[at + 1] ?? 0,
      errors: numbers[at + 2] ?? 0,
      dropped: numbers[at + 3] ?? 0,
    });
    return [[name, { received: describe(0), sent: describe(8) }] as const];
  });
  return Object.fromEntries(entries.slice(0, interfacesMax));
}
