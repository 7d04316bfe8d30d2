import type { UsageSample } from '../../../api/cluster/usage-sample.ts';
import type { InstanceUsage } from '../driver.ts';

/** Returns the rates between two readings. Without `before`, the counters are assumed to have started within the interval. */
export function computeUsageRates(
  before: InstanceUsage | undefined,
  after: InstanceUsage,
  { atMs, seconds }: { readonly atMs: number; readonly seconds: number },
): UsageSample {
  const rate = (count: (usage: InstanceUsage) => number): number => {
    const from = before === undefined ? 0 : count(before);
    const to = count(after);
    // Counters reset at each start.
    return (to < from ? to : to - from) / seconds;
  };
  const traffic = (direction: 'received' | 'sent'): number =>
    rate(({ interfaces }) => Object.values(interfaces).reduce((sum, one) => sum + one[direction].bytes, 0));
  return {
    atMs,
    cpuCount: rate(({ cpuSeconds }) => cpuSeconds),
    memoryBytes: after.memoryBytes,
    processCount: after.processCount,
    bytesPerSecond: {
      read: rate(({ disk }) => disk.readBytes),
      written: rate(({ disk }) => disk.writtenBytes),
      received: traffic('received'),
      sent: traffic('sent'),
    },
  };
}
