import { readFileSync } from 'node:fs';
import { cpus, freemem, networkInterfaces, totalmem } from 'node:os';
import type { InstanceUsage } from '../instance/driver.ts';
import { numberAfter, parseInterfaces } from '../cgroup/read-usage.ts';

/**
 * Returns the host's usage in an instance's format. The kernel serves these files from memory, so no read waits for a disk.
 */
export function readHostUsage(): InstanceUsage {
  const read = (name: string): string => readFileSync(`/proc/${name}`, 'utf8');
  const busyMs = cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
  const paging = read('vmstat');
  const bytesOf = (name: string): number => (numberAfter(paging, name) ?? 0) * 1_024;
  // Host-side interfaces of instances have no address, and are counted with their instances.
  const addressed = networkInterfaces();
  return {
    cpuSeconds: busyMs / 1_000,
    memoryBytes: totalmem() - freemem(),
    memoryLimitBytes: totalmem(),
    processCount: Number(/\/(\d+)/.exec(read('loadavg'))?.[1] ?? 0),
    disk: { readBytes: bytesOf('pgpgin'), writtenBytes: bytesOf('pgpgout') },
    interfaces: parseInterfaces(read('self/net/dev'), (name) => name in addressed),
  };
}
