import type { Clock } from '../../base/clock.ts';

const maxPasses = 5;
/** After a pass this short, little has changed. */
const shortMs = 3_000;

/** Copies what has changed during the last pass, for as long as that halves its time. The rest is copied during the downtime. */
export async function repeatPrecopyPasses(
  clock: Pick<Clock, 'monotonicMs'>,
  pass: () => Promise<void>,
): Promise<void> {
  let lastMs = Infinity;
  for (let count = 0; count < maxPasses; count += 1) {
    const startMs = clock.monotonicMs();
    await pass();
    const tookMs = clock.monotonicMs() - startMs;
    if (tookMs < shortMs || tookMs > lastMs / 2) return;
    lastMs = tookMs;
  }
}
