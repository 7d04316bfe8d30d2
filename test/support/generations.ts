import { isIndependentOfSpec } from '../../src/api/condition-generations.ts';
import type { ObjectWithConditions } from '../../src/api/conditions.ts';

/** Lists what `kubectl wait` would take for out of date in an object of one of Muster's kinds. */
export function listStaleReports({ metadata, status }: ObjectWithConditions): readonly string[] {
  const { generation } = metadata;
  const { observedGeneration } = (status ?? {}) as { observedGeneration?: number };
  const stale = (status?.conditions ?? [])
    .filter((one) =>
      // Without a generation of its own, a condition has that of the status.
      one.observedGeneration === undefined
        ? !isIndependentOfSpec(one)
        : one.observedGeneration !== generation,
    )
    .map(
      ({ type, status: value, observedGeneration: own }) => `${type}=${value} is at ${own} of ${generation}`,
    );
  return observedGeneration === generation
    ? stale
    : [`the status is at ${observedGeneration} of ${generation}`, ...stale];
}
