import { performance } from 'node:perf_hooks';
import type { Registry } from 'prom-client';
import { addScrapeTimeMetric } from './read-metrics.ts';

const metrics: readonly (readonly [name: string, help: string, read: () => number])[] = [
  ['process_cpu_seconds_total', 'CPU time, user and system.', readCpuSeconds],
  ['process_resident_memory_bytes', 'Resident memory.', () => process.memoryUsage().rss],
  ['nodejs_heap_size_used_bytes', 'JavaScript heap in use.', () => process.memoryUsage().heapUsed],
  ['nodejs_heap_size_total_bytes', 'JavaScript heap allocated.', () => process.memoryUsage().heapTotal],
  [
    'nodejs_external_memory_bytes',
    'Buffers and other memory outside of the heap.',
    () => process.memoryUsage().external,
  ],
  [
    'process_start_time_seconds',
    'Start time of the process, in seconds since the Unix epoch.',
    () => performance.timeOrigin / 1_000,
  ],
  [
    'nodejs_eventloop_busy_seconds_total',
    'Time that the main thread was busy.',
    () => performance.eventLoopUtilization().active / 1_000,
  ],
];

/**
 * Adds the usual process metrics, read at each scrape. The library's default set is not used, because it runs a 10 ms
 * timer, and an idle member should do no work.
 */
export function addProcessMetrics(registers: Registry[]): void {
  for (const [name, help, read] of metrics) addScrapeTimeMetric(registers, name, help, read);
}

function readCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}
