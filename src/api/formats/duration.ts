const part = /^(\d{1,9})([SMHdwmy])$/;

/** The text is not a valid duration. The message explains the format. */
export class DurationError extends Error {
  override readonly name = 'DurationError';
}

/**
 * Adds an expiry expression (`1d 3H`; units S M H d w m y, each at most once) to `fromMs`. Months and years follow the UTC
 * calendar, so one month after January 31 is March 2 or 3, as in LXD. Returns undefined for an empty expression, which
 * means never. Throws a DurationError if the expression is invalid.
 */
export function addDuration(fromMs: number, text: string): number | undefined {
  const amounts = parseDuration(text);
  if (amounts.size === 0) return undefined;
  const amount = (unit: string): number => amounts.get(unit) ?? 0;
  const date = new Date(fromMs);
  date.setUTCFullYear(
    date.getUTCFullYear() + amount('y'),
    date.getUTCMonth() + amount('m'),
    date.getUTCDate() + amount('d') + 7 * amount('w'),
  );
  const endMs = date.getTime() + ((amount('H') * 60 + amount('M')) * 60 + amount('S')) * 1_000;
  if (Number.isNaN(endMs)) throw new DurationError(`"${text}" is too far in the future`);
  return endMs;
}

function parseDuration(text: string): ReadonlyMap<string, number> {
  const amounts = new Map<string, number>();
  for (const word of text.split(/\s+/).filter((found) => found !== '')) {
    const [, count, unit] = part.exec(word) ?? [];
    if (count === undefined || unit === undefined) {
      throw new DurationError(
        `"${text}" is not a duration: write numbers with the units S, M, H, d, w, m or y, such as "1d 3H"`,
      );
    }
    if (amounts.has(unit)) throw new DurationError(`"${text}" is not a duration: ${unit} appears twice`);
    amounts.set(unit, Number(count));
  }
  return amounts;
}
