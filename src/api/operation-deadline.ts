import type { Operation } from './generated/operation.ts';

const defaultTimeoutSeconds = 86_400;

export function findDeadlineMs({ metadata, spec }: Operation): number {
  if (spec.request !== undefined) return Infinity;
  return (
    Date.parse(metadata.creationTimestamp ?? '') + (spec.timeoutSeconds ?? defaultTimeoutSeconds) * 1_000
  );
}
