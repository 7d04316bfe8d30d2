import { availableParallelism, cpus } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

/** Long enough for the last run to have begun its work. */
const sampleMs = 2_000;
const leastIdleCpus = 0.4;

/**
 * Some tests compute, and others mostly wait for timeouts. One runs for each CPU, and more, up to `maxLanes`, only while
 * there is idle CPU time: on an overloaded host, tests miss their deadlines.
 */
export async function runInLanes<T>(
  items: readonly T[],
  maxLanes: number,
  run: (item: T) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<void>>();
  const isFree = (): boolean => running.size < Math.min(availableParallelism(), maxLanes);
  for (const item of items) {
    while (!isFree()) {
      const [startMs, idleMs] = [performance.now(), readIdleMs()];
      await Promise.race([delay(sampleMs, undefined, { ref: false }), ...running]);
      const tookMs = performance.now() - startMs;
      const isIdle = tookMs > sampleMs / 2 && (readIdleMs() - idleMs) / tookMs > leastIdleCpus;
      if (isIdle && running.size < maxLanes) break;
    }
    const lane = run(item).finally(() => running.delete(lane));
    running.add(lane);
  }
  await Promise.all(running);
}

function readIdleMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0);
}
