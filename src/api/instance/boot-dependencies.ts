import type { Instance } from '../generated/instance.ts';
import { instanceSetLabel } from './set-marks.ts';

/** Resolves `spec.boot.after` among the instances of one namespace in a backup. One replica stands for its set. */
export function listBootDependencies({ spec }: Instance, others: readonly Instance[]): readonly Instance[] {
  const found = (spec.boot?.after ?? []).flatMap(
    (name) =>
      others.find(({ metadata }) => metadata.name === name) ??
      others.find(({ metadata }) => metadata.labels?.[instanceSetLabel] === name) ??
      [],
  );
  return [...new Set(found)];
}

/** Returns the names of all that has to start before the instance, in an order in which they can. */
export function orderBootDependencies(name: string, all: readonly Instance[]): readonly string[] {
  const seen = new Set<Instance>();
  const visit = (one: Instance): readonly string[] => {
    if (seen.has(one)) return [];
    seen.add(one);
    return [...listBootDependencies(one, all).flatMap(visit), one.metadata.name];
  };
  return all
    .filter(({ metadata }) => metadata.name === name)
    .flatMap(visit)
    .slice(0, -1);
}
