import { performance } from 'node:perf_hooks';
import { Counter, Gauge, type Registry } from 'prom-client';

/**
 * The usual figures of a process, read when somebody asks. The library's own set is left out: it keeps a timer of
 * 10 ms running, and a member that has nothing to do should do nothing.
 */
export function addProcessMetrics(registers: Registry[]): void {
  new Counter({
    ...{ name: 'process_cpu_seconds_total', help: 'CPU time, user and system.', registers },
    collect() {
      const { user, system } = process.cpuUsage();
      this.reset();
      this.inc((user + system) / 1_000_000);
    },
  });
  const memory = [
    ['process_resident_memory_bytes', 'Resident memory.', 'rss'],
    ['nodejs_heap_size_used_bytes', 'JavaScript heap in use.', 'heapUsed'],
    ['nodejs_heap_size_total_bytes', 'JavaScript heap allocated.', 'heapTotal'],
    ['nodejs_external_memory_bytes', 'Buffers and other memory outside of the heap.', 'external'],
  ] as const;
  for (const [name, help, field] of memory) {
    new Gauge({
      ...{ name, help, registers },
      collect() {
        this.set(process.memoryUsage()[field]);
      },
    });
  }
  new Gauge({
    ...{
      name: 'process_start_time_seconds',
      help: 'Start time of the process, in seconds since the Unix epoch.',
      registers,
    },
  }).set(performance.timeOrigin / 1_000);
  new Counter({
    ...{
      name: 'nodejs_eventloop_busy_seconds_total',
      help: 'Time that the main thread was busy.',
      registers,
    },
    collect() {
      this.reset();
      this.inc(performance.eventLoopUtilization().active / 1_000);
    },
  });
}
