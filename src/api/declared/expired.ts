import { isTrue, type ConditionText, type ObjectWithConditions } from '../conditions.ts';

/**
 * A condition of an Instance, Snapshot or Image that a manifest created after its `spec.expiresAt`. Such an object has no content, and
 * stays, because the manifest would create it again.
 */
export const expiredCondition = 'Expired';

/** The reason of its `Ready`. It is an end state, so the object is neither `Reconciling` nor `Stalled`. */
export const createdExpiredReason = 'CreatedExpired';

export function isKeptExpired({ status }: ObjectWithConditions): boolean {
  return isTrue(status, expiredCondition);
}

export function describeKeptExpired(
  kind: string,
  expiresAt: string,
): Pick<ConditionText, 'message' | 'reason'> {
  const deed = { Image: 'downloaded', Instance: 'created on a member' }[kind] ?? 'taken';
  return {
    reason: createdExpiredReason,
    message: `not ${deed}, because it expired at ${expiresAt}; remove it from its manifest, or set a later spec.expiresAt`,
  };
}
