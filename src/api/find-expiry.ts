import { isDeclared } from './declared/declaring-managers.ts';
import type { BackupRestore } from './generated/backup-restore.ts';
import type { Operation } from './generated/operation.ts';

const defaultTtlSeconds = 3_600;

/**
 * Returns when a finished object is deleted. An object from `kubectl apply` or server-side apply is kept by default, because
 * its GitOps tool would otherwise create and run it again.
 */
export function findExpiryMs({ metadata, spec }: BackupRestore | Operation, finishedAt = ''): number {
  const ttlSeconds =
    spec.ttlSecondsAfterFinished ?? (isDeclared({ metadata }) ? Infinity : defaultTtlSeconds);
  return Date.parse(finishedAt) + ttlSeconds * 1_000;
}
