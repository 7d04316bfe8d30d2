import type { TransferStatus } from '../../api/generated/transfer.ts';

const look = { soonestMs: 500, latestMs: 10_000 };

/**
 * Returns the delay before a waiting transfer is checked again. The other cluster has to be polled, less often as the copy
 * goes on, since a replicator has a transfer per instance. The delay stays minimal while a move keeps its instance stopped.
 */
export function findRecheckDelayMs({ phase, final, passAt }: TransferStatus, nowMs: number): number {
  const isCopying = final !== true && (phase === 'Copying' || phase === 'Snapshots');
  const lastedMs = isCopying && passAt !== undefined ? nowMs - Date.parse(passAt) : 0;
  return Math.min(look.latestMs, Math.max(look.soonestMs, lastedMs / 20));
}
