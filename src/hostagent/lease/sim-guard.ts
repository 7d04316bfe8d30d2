import type { Clock } from '../../base/clock.ts';
import type { LeaseWatchdog } from './guard.ts';

/** The guard for simulated instances: one timer per lease. */
export function createSimLeaseWatchdog(
  clock: Pick<Clock, 'after' | 'monotonicMs'>,
  kill: (name: string) => void,
): LeaseWatchdog {
  const leases = new Map<string, number>();
  return {
    nowMs: () => clock.monotonicMs(),
    list: () => leases,
    put(name, untilMs) {
      leases.set(name, untilMs);
      clock.after(Math.max(0, untilMs - clock.monotonicMs()), () => {
        if (leases.get(name) === untilMs) kill(name);
      });
    },
    remove: (name) => void leases.delete(name),
    confirm: () => Promise.resolve({ isArmed: false }),
  };
}
