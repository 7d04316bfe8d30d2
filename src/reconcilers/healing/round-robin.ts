import type { Instance } from '../../api/generated/instance.ts';

/**
 * Orders round-robin by namespace, counting healings in progress, so a tenant whose instances cannot start delays only its
 * own.
 */
export function orderRoundRobin<T extends { readonly instance: Instance }>(
  waiting: readonly T[],
  underWay: readonly Instance[],
): readonly T[] {
  const taken = Map.groupBy(underWay, ({ metadata }) => metadata.namespace);
  return [...Map.groupBy(waiting, ({ instance }) => instance.metadata.namespace)]
    .flatMap(([namespace, line]) =>
      line.map((one, index) => ({ one, turn: index + (taken.get(namespace)?.length ?? 0) })),
    )
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ one }) => one);
}
