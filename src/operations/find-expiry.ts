import type { Operation } from '../api/generated/operation.ts';
import { valueAt } from '../base/json-object.ts';

const defaultTtlSeconds = 3_600;

/** When a finished Operation is deleted. One that was applied stays: its GitOps tool would create and run it again. */
export function findExpiryMs({
  metadata: { annotations = {}, managedFields = [] },
  spec,
  status,
}: Operation): number {
  const isApplied =
    'kubectl.kubernetes.io/last-applied-configuration' in annotations ||
    managedFields.some((entry) => valueAt(entry, ['operation']) === 'Apply');
  const ttlSeconds = spec.ttlSecondsAfterFinished ?? (isApplied ? Infinity : defaultTtlSeconds);
  return Date.parse(status?.finishedAt ?? '') + ttlSeconds * 1_000;
}
