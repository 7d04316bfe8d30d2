import type { InstanceUsage } from '../../driver.ts';

export type GuestUsage = Pick<InstanceUsage, 'memoryBytes' | 'memoryLimitBytes' | 'processCount'>;

/**
 * Parses a guest's /proc/meminfo and /proc/loadavg. Returns undefined for values that are impossible for a VM of that size.
 */
export function parseGuestUsage(meminfo: string, loadavg: string, sizeBytes: number): GuestUsage | undefined {
  const read = (name: string): number =>
    1024 * Number(new RegExp(`^${name}: +(\\d{1,12}) kB$`, 'm').exec(meminfo)?.[1]);
  const [total, available] = [read('MemTotal'), read('MemAvailable')];
  const processCount = Number(/\/(\d{1,7}) /.exec(loadavg)?.[1]);
  const isPossible = available < total && total <= sizeBytes && processCount > 0;
  return isPossible ? { memoryBytes: total - available, memoryLimitBytes: total, processCount } : undefined;
}
