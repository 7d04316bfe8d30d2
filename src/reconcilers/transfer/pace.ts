import type { TransferStatus } from '../../api/generated/transfer.ts';

const look = { soonestMs: 500, latestMs: 10_000 };

/**
 * When to look again at a transfer that waits. Nothing tells of the other cluster, so it is asked: seldom once the copying has
 * lasted, since a replicator has a transfer for each instance. Never while a move keeps its instance stopped.
 */
export function findPauseMs({ phase, final, passAt }: TransferStatus, nowMs: number): number {
  const isCopying = final !== true && (phase === 'Copying' || phase === 'Snapshots');
  const lastedMs = isCopying && passAt !== undefined ? nowMs - Date.parse(passAt) : 0;
  return Math.min(look.latestMs, Math.max(look.soonestMs, lastedMs / 20));
}
