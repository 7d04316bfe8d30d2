import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

export interface ExpiryDeps {
  readonly nowMs: () => number;
  readonly remove: (snapshot: Snapshot, signal: AbortSignal) => Promise<void>;
}

// Caps the recheck, because a timer cannot run for longer than a few weeks.
const longestWaitMs = 3_600_000;

/** Deletes a snapshot when it expires. */
export const snapshotExpiryStep: Step<Draft<Snapshot>, ExpiryDeps> = {
  async run(draft, { nowMs, remove }, signal) {
    const { expiresAt } = draft.spec;
    if (expiresAt === undefined) return settled;
    const leftMs = Date.parse(expiresAt) - nowMs();
    if (leftMs > 0) {
      const recheckMs = Math.min(leftMs, longestWaitMs);
      return { kind: 'waiting', reason: 'Kept', message: `kept until ${expiresAt}`, recheckMs };
    }
    await remove(draft, signal);
    return settled;
  },
};
