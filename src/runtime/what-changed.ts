import { isDeepStrictEqual } from 'node:util';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import type { InformerChange } from './informer.ts';

/** Whether the object was created, deleted or replaced, or its spec changed. Status changes do not count. */
export function hasSpecChanged({ before, after }: InformerChange<KubernetesObject>): boolean {
  if (before === undefined || after === undefined) return true;
  return (
    before.metadata.uid !== after.metadata.uid || before.metadata.generation !== after.metadata.generation
  );
}

/**
 * Whether a change matters to the object's users. Ignores the `InUse` condition, which is informational: otherwise each new
 * user would requeue all the others.
 */
export function affectsDependents(change: InformerChange<Reported>): boolean {
  return hasSpecChanged(change) || !isDeepStrictEqual(reportOf(change.before), reportOf(change.after));
}

interface Reported extends KubernetesObject {
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined;
}

function reportOf({ status }: Partial<Reported> = {}): object {
  const { conditions = [], ...others } = status ?? {};
  return { ...others, conditions: conditions.filter(({ type }) => type !== 'InUse') };
}

/** Returns a test for whether a change affects this view of the object. Creation and deletion count. */
export function createChangePredicate<T>(
  view: (object: T) => unknown,
): (change: InformerChange<T>) => boolean {
  return ({ before, after }) => !isDeepStrictEqual(before && view(before), after && view(after));
}

/** The object before and after the change, where it exists. */
export function oldAndNewObjects<T>({ before, after }: InformerChange<T>): readonly T[] {
  return [before, after].filter((one) => one !== undefined);
}
