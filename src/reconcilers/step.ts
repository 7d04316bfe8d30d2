/** What the work queue does next. Throwing means "unexpected": retry with backoff. */
export type Outcome =
  | {
      readonly kind: 'settled';
      readonly reason?: string;
      readonly message?: string;
      /** `False` for an end state that is as valid as any other, such as an Offline member or an unused image. */
      readonly status?: 'False' | 'True' | 'Unknown';
    }
  /** No event will signal the awaited change, so the object is requeued after a delay. */
  | {
      readonly kind: 'waiting';
      readonly reason: string;
      readonly message: string;
      readonly recheckMs: number;
    }
  /** Only a change to a watched object can help, so no timer is set. */
  | {
      readonly kind: 'blocked';
      readonly reason: string;
      readonly message: string;
      /** A user has to change something: the cluster cannot resolve this on its own. */
      readonly isStalled?: boolean;
    };

export const settled: Outcome = { kind: 'settled' };

export function settledFalse(reason: string, message: string): Outcome {
  return { kind: 'settled', status: 'False', reason, message };
}

export function blocked(reason: string, message: string, isStalled = false): Outcome {
  return { kind: 'blocked', reason, message, ...(isStalled ? { isStalled } : {}) };
}

/**
 * One step owns one condition. It may edit `draft` but must not keep it, and never writes conditions itself. Steps
 * that only maintain metadata have no `condition`. Every step must be safe to run twice, late, or on a stale cache.
 */
export interface Step<T, Deps> {
  readonly condition?: string;
  /** The condition is informational, and causes an Event only during a deletion. */
  readonly isBookkeeping?: boolean;
  /** The reasons that stand for normal progress, and cause no Event. */
  readonly progressReasons?: readonly string[];
  readonly run: (draft: T, deps: Deps, signal: AbortSignal) => Outcome | Promise<Outcome>;
}
