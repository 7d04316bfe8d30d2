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

/**
 * Records a Normal Event at once, but a Warning only if its condition is unchanged after a delay. A change in between
 * restarts the delay.
 */
export function createConditionEvents<T extends Reconcilable>(
  informer: Pick<Informer<T>, 'get'>,
  events: Pick<EventRecorder, 'record'>,
  clock: Clock,
): ConditionEvents<T> {
  const held = new Map<string, () => void>();

  function hold(stored: T, { type, status, reason }: Condition): void {
    const key = keyOf(stored);
    const cancel = clock.after(warnAfterMs, () => {
      held.delete(`${key} ${type}`);
      const current = informer.get(key);
      const condition = findCondition(current?.status, type);
      if (current?.metadata.uid !== stored.metadata.uid) return;
      if (condition?.status !== status || condition.reason !== reason) return;
      events.record(stored, 'Warning', condition.reason, condition.message);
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
    },
  };
}
