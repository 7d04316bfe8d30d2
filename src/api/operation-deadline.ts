import type { Operation } from './generated/operation.ts';
import { usesBackupRestore, restoresVolumes } from './operation.ts';
import { longestDiskWorkMs } from './storage/disk-work.ts';

const defaultTimeoutSeconds = 86_400;

export function findDeadlineMs({ metadata, spec, status }: Operation): number {
  const isCopying =
    status?.applied === true &&
    ((spec.to ?? spec.pool) !== undefined || usesBackupRestore(spec) || restoresVolumes(spec));
  const { timeoutSeconds = isCopying ? longestDiskWorkMs / 1_000 : defaultTimeoutSeconds } = spec;
  return Date.parse(metadata.creationTimestamp ?? '') + timeoutSeconds * 1_000;
}
