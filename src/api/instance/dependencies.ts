import type { Instance } from '../generated/instance.ts';
import { keyInNamespaceOf, keyOf } from '../resource.ts';
import type { GetBootSettings } from './boot-sequence.ts';
import { findOwningSet } from './instance-set.ts';
import { hasExited } from './should-run.ts';

/** Resolves a name in `spec.boot.after`: to the instance with that name, or else to the replicas of that set. */
export type FindDependency = (instance: Instance, name: string) => readonly Instance[];

/** Small enough that a chain of dependencies stays above the next lower priority. */
const priorityStep = 2 ** -10;

/** Whether the instance was a one-time job, and has succeeded. */
export function hasCompleted(instance: Instance): boolean {
  return hasExited(instance) && instance.status?.exit?.code === 0;
}

export function indexDependencies(all: readonly Instance[]): FindDependency {
  const byKey = new Map(all.map((one) => [keyOf(one), [one]]));
  const bySet = Map.groupBy(all, (one) => keyInNamespaceOf(one, findOwningSet(one)?.name ?? ''));
  return (instance, name) =>
    byKey.get(keyInNamespaceOf(instance, name)) ?? bySet.get(keyInNamespaceOf(instance, name)) ?? [];
}

/**
 * Lowers an instance's boot priority to below those of its dependencies. Whatever starts, stops, moves or heals instances
 * by priority then follows `spec.boot.after`, and the two orders cannot contradict each other.
 */
export function withDependencyBootPriority(bootOf: GetBootSettings, find: FindDependency): GetBootSettings {
  const rank = (instance: Instance, known: Map<Instance, number>): number => {
    const found = known.get(instance);
    if (found !== undefined) return found;
    let { priority } = bootOf(instance);
    // Set before the recursion, which therefore ends even in a cycle.
    known.set(instance, priority);
    for (const other of (instance.spec.boot?.after ?? []).flatMap((name) => find(instance, name)))
      priority = Math.min(priority, rank(other, known) - priorityStep);
    known.set(instance, priority);
    return priority;
  };
  return (instance) =>
    instance.spec.boot?.after === undefined
      ? bootOf(instance)
      : { ...bootOf(instance), priority: rank(instance, new Map()) };
}
