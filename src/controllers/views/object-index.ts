import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';

/** An incrementally maintained index of a cache's objects, by group. */
export interface ObjectIndex<T> {
  readonly of: (group: string) => readonly T[];
  /** Returns the objects that are in any group. */
  readonly list: () => readonly T[];
  readonly close: () => void;
}

/** `groupOf` returns an object's group or groups, or undefined if it is in none. */
export function createObjectIndex<T extends KubernetesObject>(
  informer: Informer<T>,
  groupOf: (object: T) => readonly string[] | string | undefined,
): ObjectIndex<T> {
  const groups = new Map<string, Map<string, T>>();
  const listGroups = (object: T): readonly string[] => {
    const found = groupOf(object) ?? [];
    return typeof found === 'string' ? [found] : found;
  };
  const add = (object: T): void => {
    for (const group of listGroups(object))
      groups.set(group, (groups.get(group) ?? new Map<string, T>()).set(keyOf(object), object));
  };
  const remove = (object: T): void => {
    for (const group of listGroups(object)) {
      groups.get(group)?.delete(keyOf(object));
      if (groups.get(group)?.size === 0) groups.delete(group);
    }
  };
  for (const object of informer.list()) add(object);
  return {
    of: (group) => [...(groups.get(group)?.values() ?? [])],
    list: () => [...groups.values()].flatMap((group) => [...group.values()]),
    close: informer.subscribe(({ before, after }) => {
      if (before !== undefined) remove(before);
      if (after !== undefined) add(after);
    }),
  };
}
