import { findCondition } from '../../api/conditions.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

export interface ExpiryDeps {
  readonly nowMs: () => number;
  /** 0 means never. */
  readonly cacheExpiryDays: () => number;
  /** Whether a volume or a snapshot has yet to be filled from the image. */
  readonly isAwaited: () => boolean;
  readonly isDeclared: (signal: AbortSignal) => Promise<boolean>;
  /** Deletes conditionally on the version read, because a user may just have changed the expiry. */
  readonly remove: (image: Image, signal: AbortSignal) => Promise<void>;
}

const dayMs = 24 * 3_600_000;

/** Deletes an expired image. Runs after `inUseStep`, whose condition records since when the image has been unused. */
export const imageExpiryStep: Step<Draft<Image>, ExpiryDeps> = {
  async run(draft, { nowMs, cacheExpiryDays, isAwaited, isDeclared, remove }, signal) {
    if (!hasExpired(draft, nowMs(), cacheExpiryDays()) || isAwaited()) return settled;
    // A declared image is exempt from the cache's expiry, because its manifest would download it again.
    if (hasExpired(draft, nowMs(), 0) || !(await isDeclared(signal))) await remove(draft, signal);
    return settled;
  },
};

/** Whether the image has expired. An image never expires while an instance refers to it. */
export function hasExpired({ spec, status }: Image, nowMs: number, cacheExpiryDays: number): boolean {
  const inUse = findCondition(status, 'InUse');
  if (inUse?.status !== 'False') return false;
  if (spec.expiresAt !== undefined && Date.parse(spec.expiresAt) <= nowMs) return true;
  const unusedMs = nowMs - Date.parse(inUse.lastTransitionTime);
  return spec.cached === true && cacheExpiryDays > 0 && unusedMs >= cacheExpiryDays * dayMs;
}
