const bytesPerUnit: ReadonlyMap<string, bigint> = new Map([
  ['', 1n],
  ['B', 1n],
  ...powers(['K', 'M', 'G', 'T', 'P', 'E'], 1_000n),
  ...powers(['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'], 1_024n),
  ['k', 1_000n] as const,
  ['kB', 1_000n] as const,
]);

const pattern = /^(\d+)(?:\.(\d+))?([A-Za-z]*)$/;

/** The text is not a valid quantity. The message explains the format. */
export class QuantityError extends Error {
  override readonly name = 'QuantityError';
}

/**
 * Parses a size in Kubernetes' (`512Mi`, `1.5G`) or LXD's (`512MiB`, `1500MB`) notation into bytes, rounding up. Throws a
 * QuantityError.
 */
export function parseBytes(text: string): number {
  const [, whole, fraction = '', unit = ''] = pattern.exec(text) ?? [];
  if (whole === undefined) {
    throw new QuantityError(`"${text}" is not a size: write a number and a unit, such as 512Mi or 10GB`);
  }
  const factor = bytesPerUnit.get(unit);
  if (factor === undefined) {
    throw new QuantityError(
      `"${text}" has the unknown unit "${unit}": use Ki, Mi, Gi, Ti (powers of 1024) or k, M, G, T (of 1000), with or without B`,
    );
  }
  const bytes = toBytes(whole, fraction, factor);
  // This limit is about 9 PB, far above any real size.
  if (bytes > BigInt(Number.MAX_SAFE_INTEGER)) throw new QuantityError(`"${text}" is more than 8191Ti`);
  return Number(bytes);
}

const powerOfBits: ReadonlyMap<string, number> = new Map([
  ['k', 3],
  ['M', 6],
  ['G', 9],
  ['T', 12],
]);

/** Parses a rate in LXD's notation, such as `100Mbit`, into bytes per second. Throws a QuantityError. */
export function parseRate(text: string): number {
  const [, amount, unit = ''] = /^(\d+)([kMGT])bit$/.exec(text) ?? [];
  const power = powerOfBits.get(unit);
  if (amount === undefined || power === undefined)
    throw new QuantityError(`"${text}" is not a rate: write a number and a unit, such as 100Mbit`);
  return (Number(amount) * 10 ** power) / 8;
}

/** The largest binary unit that leaves no remainder: `512Mi`, `1536Ki`. */
export function formatBytes(bytes: number): string {
  const units = ['', 'Ki', 'Mi', 'Gi', 'Ti'];
  let rest = bytes;
  let index = 0;
  while (rest > 0 && rest % 1_024 === 0 && index < units.length - 1) {
    rest /= 1_024;
    index += 1;
  }
  return `${rest}${units[index] ?? ''}`;
}

/** Formats a size for display: rounded, and always with a unit. */
export function humanizeBytes(bytes = 0): string {
  const units = ['KiB', 'MiB', 'GiB', 'TiB'];
  const index = units.findLastIndex((_, at) => bytes >= 1_024 ** (at + 1));
  const unit = units[index];
  return unit === undefined ? `${bytes}B` : `${(bytes / 1_024 ** (index + 1)).toFixed(1)}${unit}`;
}

function toBytes(whole: string, fraction: string, factor: bigint): bigint {
  const scale = 10n ** BigInt(fraction.length);
  const scaled = BigInt(whole + fraction) * factor;
  return (scaled + scale - 1n) / scale;
}

/** Returns the factor of each unit, both with and without the suffix B that LXD writes. */
function powers(units: readonly string[], base: bigint): (readonly [string, bigint])[] {
  return units.flatMap((unit, index) => {
    const factor = base ** BigInt(index + 1);
    return [[unit, factor] as const, [`${unit}B`, factor] as const];
  });
}
