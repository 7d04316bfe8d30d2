import { findCondition } from '../api/conditions.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import { keyOf } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import type { Informer } from '../runtime/informer.ts';
import type { EventRecorder } from '../runtime/record-event.ts';
import type { ConditionChange } from './run-steps.ts';

export interface Reconcilable extends KubernetesObject {
  status?: { conditions?: Condition[] | undefined; observedGeneration?: number | undefined } | undefined;
}

/** Turns changed conditions into Events. */
export interface ConditionEvents<T extends Reconcilable> {
  report(stored: T, changed: readonly ConditionChange[]): void;
  /** Discards the pending Events. */
  close(): void;
}

// The delay before a warning. Problems that end sooner, as they do while a cluster starts, cause none.
const warnAfterMs = 2_000;
// The limit of Warnings about new objects, for one namespace and reason. More would repeat one mistake, and displace other Events.
const burstWarnings = 25;
const burstMs = 60_000;
const burstNote =
  ' (for up to a minute, further new objects in this namespace get no Event with this reason)';

/**
 * Records a Normal Event at once, but a Warning only if its condition is unchanged after a delay. A change in between
 * restarts the delay.
 */
export function createConditionEvents<T extends Reconcilable>(
  informer: Pick<Informer<T>, 'get'>,
  events: Pick<EventRecorder, 'record'>,
  clock: Clock,
  { isWrittenInBulk = false } = {},
): ConditionEvents<T> {
  const held = new Map<string, () => void>();
  const bursts = new Map<string, { count: number; readonly cancel: () => void }>();

  /** Returns the number of this Warning in the current burst. */
  function countInBurst({ metadata }: T, reason: string): number {
    const id = `${metadata.namespace ?? ''} ${reason}`;
    const burst = bursts.get(id) ?? { count: 0, cancel: clock.after(burstMs, () => bursts.delete(id)) };
    bursts.set(id, burst);
    burst.count += 1;
    return burst.count;
  }

  function warn(stored: T, { reason, message }: Condition): void {
    // A problem of an object that was reconciled before is always reported, because a Notifier may be waiting for it.
    const isNew = stored.status?.conditions === undefined;
    const count = isWrittenInBulk && isNew ? countInBurst(stored, reason) : 0;
    if (count > burstWarnings) return;
    events.record(stored, 'Warning', reason, count === burstWarnings ? message + burstNote : message);
  }

  function hold(stored: T, { type, status, reason }: Condition): void {
    const key = keyOf(stored);
    const cancel = clock.after(warnAfterMs, () => {
      held.delete(`${key} ${type}`);
      const current = informer.get(key);
      const condition = findCondition(current?.status, type);
      if (current?.metadata.uid !== stored.metadata.uid) return;
      if (condition?.status !== status || condition.reason !== reason) return;
      warn(stored, condition);
    });
    held.set(`${key} ${type}`, cancel);
  }

  return {
    report(stored, changed) {
      for (const { condition, isProblem, isBookkeeping } of changed) {
        const id = `${keyOf(stored)} ${condition.type}`;
        held.get(id)?.();
        held.delete(id);
        if (condition.message === '' || (isBookkeeping && !isDeleting(stored.metadata))) continue;
        if (isProblem) hold(stored, condition);
        else events.record(stored, 'Normal', condition.reason, condition.message);
      }
    },
    close() {
      for (const cancel of held.values()) cancel();
      held.clear();
      for (const { cancel } of bursts.values()) cancel();
      bursts.clear();
    },
  };
}
