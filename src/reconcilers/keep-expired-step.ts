import type { ObjectWithConditions } from '../api/conditions.ts';
import { describeKeptExpired, expiredCondition, isKeptExpired } from '../api/declared/expired.ts';
import type { Image } from '../api/generated/image.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { Draft } from './draft.ts';
import { blocked, settled, type Step } from './step.ts';

export interface KeepExpiredDeps {
  readonly nowMs: () => number;
  /** Whether a manifest declares the object. */
  readonly isDeclared: (signal: AbortSignal) => Promise<boolean>;
  /** Whether an instance, a volume or a snapshot needs its content in spite of the expiry. */
  readonly isNeeded?: (draft: ObjectWithConditions) => boolean;
}

/** Ends the reconcile of an object that a manifest created after its expiry, until it has a later one or no manifest. */
export const keepExpiredStep: Step<Draft<Image | Instance | Snapshot>, KeepExpiredDeps> = {
  async run(draft, { nowMs, isDeclared, isNeeded }, signal) {
    if (!isKeptExpired(draft)) return settled;
    const { kind, metadata, spec, status } = draft;
    const { expiresAt = '' } = spec;
    // The API server decided by its own clock, which may be ahead of this one.
    const hasExpired =
      Date.parse(expiresAt) <= Math.max(nowMs(), Date.parse(metadata.creationTimestamp ?? ''));
    if (hasExpired && isNeeded?.(draft) !== true && (await isDeclared(signal))) {
      const { reason, message } = describeKeptExpired(kind, expiresAt);
      return blocked(reason, message);
    }
    status.conditions = status.conditions?.filter(({ type }) => type !== expiredCondition);
    return settled;
  },
};
