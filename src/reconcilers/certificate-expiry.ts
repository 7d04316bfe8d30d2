import type { ConditionText } from '../api/conditions.ts';

const dayMs = 24 * 3_600_000;
/** The number of days before expiry at which each warning starts, in ascending order. */
const warnings = [
  { days: 1, reason: 'ExpiresInOneDay' },
  { days: 7, reason: 'ExpiresInSevenDays' },
  { days: 30, reason: 'ExpiresInThirtyDays' },
] as const;

/** Returns the condition for a certificate. Its reason changes 30, 7 and 1 days before expiry, and at expiry. */
export function evaluateExpiry(called: string, expiresMs: number, nowMs: number): ConditionText {
  const end = new Date(expiresMs).toISOString();
  const leftMs = expiresMs - nowMs;
  if (leftMs <= 0) return { status: 'False', reason: 'Expired', message: `${called} expired at ${end}` };
  const due = warnings.find(({ days }) => leftMs <= days * dayMs);
  const message = `${called} is valid until ${end}`;
  return due === undefined
    ? { status: 'True', reason: 'Valid', message }
    : { status: 'False', reason: due.reason, message };
}

/** Whether a certificate is due for renewal: it is not valid yet, or in the last third of its life and within 90 days of expiry. */
export function isRenewalDue(validFromMs: number, expiresMs: number, nowMs: number): boolean {
  const aheadMs = Math.min((expiresMs - validFromMs) / 3, 90 * dayMs);
  return nowMs < validFromMs || nowMs >= expiresMs - aheadMs;
}
