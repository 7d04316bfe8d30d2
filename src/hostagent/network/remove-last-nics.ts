import type { Clock } from '../../base/clock.ts';

const limitMs = 3_000;
const retryMs = 100;

/**
 * Removes the NICs of a network that is being deleted. `remove` returns false while a NIC's interface exists, as it does for a
 * moment after its instance has stopped. That is waited for, because nothing would remove the NIC's rules later.
 */
export async function removeLastNics(
  ids: readonly string[],
  remove: (id: string) => Promise<boolean>,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = clock.monotonicMs() + limitMs;
  for (const id of ids)
    while (!(await remove(id)) && clock.monotonicMs() < untilMs) await clock.sleep(retryMs, signal);
}
