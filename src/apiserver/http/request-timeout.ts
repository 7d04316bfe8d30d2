import { apiError } from '../../api/api-error.ts';

const longestMs = 60_000;
const unitMs: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
const term = /([0-9]+(?:\.[0-9]+)?)(h|ms|m|s)/g;
const whole = /^(?:[0-9]{1,9}(?:\.[0-9]{1,9})?(?:h|ms|m|s)){1,4}$/;

/** Returns the request's timeout: 60 s, or less if `?timeout=` asks for less. It cannot be raised. */
export function readTimeoutMs(query: URLSearchParams): number {
  const text = query.get('timeout') ?? '';
  if (!whole.test(text)) return longestMs;
  const parts = [...text.matchAll(term)];
  const ms = parts.reduce((sum, [, amount, unit = 's']) => sum + Number(amount) * (unitMs[unit] ?? 0), 0);
  return ms === 0 ? longestMs : Math.min(ms, longestMs);
}

/**
 * Rejects an invalid `?timeout=`. Separate from `readTimeoutMs`, because an error can be sent only once the request is being
 * handled.
 */
export function checkTimeout(query: URLSearchParams): void {
  const text = query.get('timeout') ?? '';
  if (text === '' || text === '0' || whole.test(text)) return;
  throw apiError(
    'BadRequest',
    `invalid timeout specified in the request URL: "${text}"; use a duration such as 30s or 1m30s`,
  );
}
