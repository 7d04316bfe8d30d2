import type { Instance } from '../../api/generated/instance.ts';
import type { StandbySync } from '../../api/healing/standby.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/**
 * Returns the time from this round of a standby copy to the next. Each instance has its own second of the interval, by a
 * hash of its UID, so that instances that were created together do not stay in step.
 *
 * The result never exceeds `everySeconds`, which bounds the data loss. It is at least half of that, which bounds the load.
 */
export function findRoundIntervalSeconds(
  { uid = '' }: Instance['metadata'],
  everySeconds: number,
  { at }: Pick<StandbySync, 'at'>,
): number {
  const offset = Number.parseInt(sha256Hex(uid).slice(0, 8), 16);
  const untilSlot = everySeconds - ((Date.parse(at) / 1_000 + offset) % everySeconds);
  // A slot that is too near is skipped, and the one after it is reached in two rounds.
  return untilSlot >= everySeconds / 2 ? untilSlot : Math.floor((untilSlot + everySeconds) / 2);
}
