import { type bootSettings } from '../defaults.ts';
import type { Instance } from '../generated/instance.ts';
import { shouldRun } from './should-run.ts';

export type GetBootSettings = (instance: Instance) => ReturnType<typeof bootSettings>;

/** Caps how long evacuation and healing wait for one instance, because tenants choose the delay. */
const longestDelayMs = 5 * 60_000;

/** Highest priority first. Each namespace keeps the positions that it has, so no tenant gets ahead of another. */
export function sortByPriority(
  instances: readonly Instance[],
  priorityOf: (instance: Instance) => number,
): readonly Instance[] {
  const byPriority = instances.toSorted((a, b) => priorityOf(b) - priorityOf(a));
  const lines = Map.groupBy(byPriority.toReversed(), ({ metadata }) => metadata.namespace);
  return instances.flatMap(({ metadata }) => lines.get(metadata.namespace)?.pop() ?? []);
}

/** Whether `first` has to be started before `second`, and stopped after it. */
export function bootsBefore(first: Instance, second: Instance, bootOf: GetBootSettings): boolean {
  return (
    first.metadata.namespace === second.metadata.namespace &&
    shouldRun(first) &&
    shouldRun(second) &&
    bootOf(first).priority > bootOf(second).priority
  );
}

/** Whether less than `boot.delaySeconds` has passed since the instance started. */
export function isWithinBootDelay(instance: Instance, bootOf: GetBootSettings, nowMs: number): boolean {
  const { startedAt } = instance.status ?? {};
  if (startedAt === undefined) return false;
  return (
    Math.abs(nowMs - Date.parse(startedAt)) < Math.min(bootOf(instance).delaySeconds * 1_000, longestDelayMs)
  );
}
