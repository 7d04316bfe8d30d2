import { totalmem } from 'node:os';
import { parseBytes } from '../../../api/formats/quantity.ts';
import type { InstanceDeviceDisk, InstanceResources } from '../../../api/generated/instance.ts';
import type { RestrictionSpec } from '../../../api/generated/restriction.ts';
import type { DiskRate, InstanceLimits } from '../driver.ts';
import { percentOfMemory, readMemoryPercent } from '../../../api/placement/allocatable.ts';

/** Converts a spec's limits to numbers. Limits that the spec omits are absent from the result. */
export function readLimits(
  resources: InstanceResources,
  { readLimit, writeLimit }: Pick<InstanceDeviceDisk, 'readLimit' | 'writeLimit'> = {},
  hostBytes = totalmem(),
): InstanceLimits {
  const { cpus, cpuAllowance, cpuPriority, cpuSet, memory, softMemory, swap, processes } = resources;
  return withoutUndefined({
    cpuCount: cpus,
    cpuTime: readTime(cpuAllowance),
    cpuPercent: readPercent(cpuAllowance),
    cpuPriority,
    cpuSet,
    memoryBytes: memory === undefined ? undefined : readMemory(memory, hostBytes),
    softMemoryBytes: softMemory === undefined ? undefined : parseBytes(softMemory),
    swapBytes: swap === undefined || swap === 'unlimited' ? undefined : parseBytes(swap),
    processCount: processes,
    diskRead: readRate(readLimit),
    diskWrite: readRate(writeLimit),
  });
}

/** A share above the default takes CPU time from other tenants. Admission refuses only new ones, so stored ones are capped. */
export function restrictLimits(
  limits: InstanceLimits,
  restriction: RestrictionSpec | undefined,
): InstanceLimits {
  const isCapped = restriction !== undefined && restriction.lowLevel !== true;
  return isCapped && (limits.cpuPercent ?? 0) > 100 ? { ...limits, cpuPercent: 100 } : limits;
}

function readMemory(memory: string, hostBytes: number): number {
  const percent = readMemoryPercent(memory);
  return percent === undefined ? parseBytes(memory) : percentOfMemory(percent, hostBytes);
}

function readRate(text: string | undefined): DiskRate | undefined {
  if (text === undefined) return undefined;
  const [, operations] = /^(\d+)iops$/.exec(text) ?? [];
  return operations === undefined
    ? { unit: 'bytes', count: parseBytes(text) }
    : { unit: 'operations', count: Number(operations) };
}

function readPercent(allowance = ''): number | undefined {
  const [, percent] = /^(\d+)%$/.exec(allowance) ?? [];
  return percent === undefined ? undefined : Number(percent);
}

function readTime(allowance = ''): InstanceLimits['cpuTime'] {
  const [, run, period] = /^(\d+)ms\/(\d+)ms$/.exec(allowance) ?? [];
  return run === undefined ? undefined : { runMs: Number(run), periodMs: Number(period) };
}

function withoutUndefined(limits: { [Key in keyof InstanceLimits]: InstanceLimits[Key] | undefined }) {
  return Object.fromEntries(
    Object.entries(limits).filter(([, value]) => value !== undefined),
  ) as InstanceLimits; // the filter has removed the undefined values
}
