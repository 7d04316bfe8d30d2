/** Decides when an instance that exited may be restarted. */
export interface RestartPolicy {
  /** Records an unexpected exit. Idempotent for the same start. */
  noteExit(uid: string, startedAtMs: number, nowMs: number): Restart;
  noteRunning(uid: string): void;
  /** Whether this agent has seen the instance run. If not, it may have ended together with the agent. */
  hasSeenRunning(uid: string): boolean;
  forget(uid: string): void;
}

export interface Restart {
  readonly notBeforeMs: number;
  /** The number of consecutive exits shortly after a start. */
  readonly exits: number;
}

interface Known extends Restart {
  readonly startedAtMs: number;
}

// An instance that ran this long is restarted at once, because its exit is not a startup failure.
const healthyMs = 60_000;
const firstDelayMs = 1_000;
const longestDelayMs = 300_000;

export function createRestartPolicy(): RestartPolicy {
  const known = new Map<string, Known>();
  const seen = new Set<string>();
  return {
    noteRunning: (uid) => void seen.add(uid),
    hasSeenRunning: (uid) => seen.has(uid),
    noteExit(uid, startedAtMs, nowMs) {
      const last = known.get(uid);
      if (last?.startedAtMs === startedAtMs) {
        // A time beyond the longest delay means that the clock has been set back, possibly by years.
        return last.notBeforeMs - nowMs > longestDelayMs ? { ...last, notBeforeMs: nowMs } : last;
      }
      const wasHealthy = nowMs - startedAtMs >= healthyMs;
      const exits = wasHealthy ? 1 : (last?.exits ?? 0) + 1;
      const delayMs = wasHealthy ? 0 : Math.min(longestDelayMs, firstDelayMs * 2 ** Math.min(exits - 1, 20));
      const next = { startedAtMs, exits, notBeforeMs: nowMs + delayMs };
      known.set(uid, next);
      return next;
    },
    forget(uid) {
      known.delete(uid);
      seen.delete(uid);
    },
  };
}
