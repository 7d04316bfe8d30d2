import { mebibyte } from '../../base/sizes.ts';

/** Returns whole MiB, rounded up. Docker counts in powers of 1024, whatever the unit. Undefined if the size is invalid or zero. */
export function readSizeMib(text: string): string | undefined {
  const [, count, unit = ''] = /^(\d{1,18}(?:\.\d+)?) ?(?:([kmgt])i?)?b?$/.exec(text.toLowerCase()) ?? [];
  const bytes = Number(count) * 1024 ** ['', 'k', 'm', 'g', 't'].indexOf(unit);
  return bytes > 0 ? `${Math.ceil(bytes / mebibyte)}MiB` : undefined;
}

const secondsPer: Readonly<Record<string, number>> = { h: 3_600, m: 60, s: 1, ms: 1e-3, us: 1e-6, ns: 1e-9 };

/** Reads a duration such as `1m30s`, rounded up. Undefined if it is invalid. */
export function readSeconds(text: string): number | undefined {
  if (text === '0') return 0;
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|s|us|ns)/gy)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return undefined;
  return Math.ceil(
    parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (secondsPer[unit] ?? 0), 0),
  );
}
