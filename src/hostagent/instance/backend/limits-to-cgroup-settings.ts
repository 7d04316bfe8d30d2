import { HostError } from '../../exec/host-error.ts';
import type { DiskRate, InstanceLimits } from '../driver.ts';
import type { CgroupSetting } from '../../cgroup/cgroup-files.ts';
import type { CgroupControllers, InstanceHost } from '../instance-host.ts';

export interface CgroupHostFacts extends Pick<InstanceHost, 'cgroups' | 'cpus' | 'share'> {
  /** The device numbers of the disks that hold the root file system; see `findDisks`. */
  readonly disks?: readonly string[] | undefined;
}

/** Whether the limits include disk I/O, which requires finding the block device. */
export function hasDiskIoLimits({ diskRead, diskWrite }: InstanceLimits): boolean {
  return diskRead !== undefined || diskWrite !== undefined;
}

type Entry = readonly [file: string, value: number | string, none: string];

const usualPeriodUs = 100_000;
const usualWeight = 100;
const highestPriority = 10;

/** Translates the limits to cgroup settings. liblxc applies the inner ones at a container's start, and the agent all others. */
export function limitsToCgroupSettings(
  limits: InstanceLimits,
  host: CgroupHostFacts,
): readonly CgroupSetting[] {
  return [
    ...memorySettings(limits, host),
    ...quotaSettings(limits, host),
    ...weightSettings(limits, host),
    ...cpuSetSettings(limits, host),
    ...processSettings(limits, host),
    ...diskSettings(limits, host),
  ];
}

function memorySettings({ memoryBytes, softMemoryBytes, swapBytes }: InstanceLimits, host: CgroupHostFacts) {
  const v1: Entry[] = [];
  const v2: Entry[] = [];
  if (memoryBytes !== undefined) {
    v1.push(['memory.limit_in_bytes', memoryBytes, '-1']);
    v2.push(['memory.max', memoryBytes, 'max']);
  }
  if (softMemoryBytes !== undefined) {
    v1.push(['memory.soft_limit_in_bytes', softMemoryBytes, '-1']);
    v2.push(['memory.high', softMemoryBytes, 'max']);
  }
  if (swapBytes !== undefined) {
    // cgroup v1 can limit only the sum of memory and swap.
    if (memoryBytes !== undefined) v1.push(['memory.memsw.limit_in_bytes', memoryBytes + swapBytes, '-1']);
    else if (host.cgroups.memory === 'v1')
      throw new HostError('NotSupported', 'limiting swap: this host also requires a memory limit');
    v2.push(['memory.swap.max', swapBytes, 'max']);
  }
  return choose('memory', host, { v1, v2 });
}

function quotaSettings({ cpuCount, cpuTime }: InstanceLimits, host: CgroupHostFacts) {
  const periodUs = cpuTime === undefined ? usualPeriodUs : cpuTime.periodMs * 1_000;
  const quotaUs = Math.min(
    cpuCount === undefined ? Infinity : Math.round(cpuCount * periodUs),
    cpuTime === undefined ? Infinity : cpuTime.runMs * 1_000,
  );
  if (quotaUs === Infinity) return [];
  return choose('cpu', host, {
    v1: [
      ['cpu.cfs_period_us', periodUs, `${usualPeriodUs}`],
      ['cpu.cfs_quota_us', quotaUs, '-1'],
    ],
    v2: [['cpu.max', `${quotaUs} ${periodUs}`, `max ${usualPeriodUs}`]],
  });
}

/** Each step of the priority counts as one percentage point. */
export function weightSettings(
  { cpuPercent, cpuPriority }: InstanceLimits,
  host: CgroupHostFacts,
): readonly CgroupSetting[] {
  if (cpuPercent === undefined && cpuPriority === undefined) return [];
  const behind = highestPriority - (cpuPriority ?? highestPriority);
  const weight = Math.max(1, (cpuPercent ?? usualWeight) - behind);
  return choose('cpu', host, {
    v1: [['cpu.shares', Math.round((1_024 * weight) / usualWeight), '1024']],
    v2: [['cpu.weight', weight, `${usualWeight}`]],
  }).map((setting) => ({ ...setting, isOuter: true }));
}

function cpuSetSettings({ cpuSet }: InstanceLimits, host: CgroupHostFacts) {
  if (cpuSet === undefined) return [];
  const last = lastCpu(host.cpus);
  if (lastCpu(cpuSet) > last)
    throw new HostError('NotSupported', `pinning to CPUs ${cpuSet}: this host has ${host.cpus}`);
  const entry: Entry = ['cpuset.cpus', cpuSet, host.cpus];
  return choose('cpuset', host, { v1: [entry], v2: [entry] });
}

/** Returns the highest CPU number without expanding ranges, because "0-4000000000" would exhaust the memory. */
function lastCpu(set: string): number {
  return Math.max(...(set.match(/\d+/g) ?? []).map(Number));
}

function processSettings({ processCount }: InstanceLimits, host: CgroupHostFacts) {
  if (host.cgroups.pids === undefined && processCount === undefined) return [];
  const entry: Entry = ['pids.max', processCount ?? host.share.processesEach, 'max'];
  return choose('pids', host, { v1: [entry], v2: [entry] });
}

function diskSettings(limits: InstanceLimits, host: CgroupHostFacts) {
  const { disks = [] } = host;
  if (!hasDiskIoLimits(limits)) return [];
  if (disks.length === 0)
    throw new HostError(
      'NotSupported',
      'limiting the disk: its file system is not on a block device of this host',
    );
  return disks.flatMap((disk) => deviceSettings(limits, host, disk));
}

function deviceSettings(limits: InstanceLimits, host: CgroupHostFacts, disk: string) {
  const rates = { read: limits.diskRead, write: limits.diskWrite };
  const v1 = (['read', 'write'] as const).flatMap((way): readonly Entry[] => {
    const rate = rates[way];
    const name = rate?.unit === 'bytes' ? 'bps' : 'iops';
    return rate === undefined
      ? []
      : [[`blkio.throttle.${way}_${name}_device`, `${disk} ${rate.count}`, `${disk} 0`]];
  });
  const field = (name: string, unit: DiskRate['unit'], rate: DiskRate | undefined): string =>
    `${name}=${rate?.unit === unit ? rate.count : 'max'}`;
  const all = [
    field('rbps', 'bytes', rates.read),
    field('wbps', 'bytes', rates.write),
    field('riops', 'operations', rates.read),
    field('wiops', 'operations', rates.write),
  ].join(' ');
  const none = `${disk} rbps=max wbps=max riops=max wiops=max`;
  return choose('io', host, { v1, v2: [['io.max', `${disk} ${all}`, none]] });
}

function choose(
  controller: keyof CgroupControllers,
  { cgroups }: CgroupHostFacts,
  entries: Readonly<Record<'v1' | 'v2', readonly Entry[]>>,
): readonly CgroupSetting[] {
  if (entries.v2.length === 0) return [];
  const version = cgroups[controller];
  if (version === undefined) {
    const missing = `this host has no ${controller} cgroup controller`;
    throw new HostError('NotSupported', `limiting ${controller}: ${missing}`);
  }
  return entries[version].map(([file, value, none]) => ({ version, file, value: `${value}`, none }));
}
