import { valueAt } from '../base/json-object.ts';
import type { BackupRestore } from './generated/backup-restore.ts';
import type { Operation } from './generated/operation.ts';

const defaultTtlSeconds = 3_600;

/**
 * Returns when a finished object is deleted. An object from `kubectl apply` or server-side apply is kept by default, because
 * its GitOps tool would otherwise create and run it again.
 */
export function findExpiryMs({ metadata, spec }: BackupRestore | Operation, finishedAt = ''): number {
  const isApplied =
    metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration'] !== undefined ||
    metadata.managedFields?.some((entry) => valueAt(entry, ['operation']) === 'Apply') === true;
  const ttlSeconds = spec.ttlSecondsAfterFinished ?? (isApplied ? Infinity : defaultTtlSeconds);
  return Date.parse(finishedAt) + ttlSeconds * 1_000;
}
