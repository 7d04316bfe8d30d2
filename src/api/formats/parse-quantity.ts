/** The smallest unit of a quantity is a nano. */
export const nanosPerUnit = 10n ** 9n;

const decimalPowers: Readonly<Record<string, number>> = {
  n: -9,
  u: -6,
  m: -3,
  '': 0,
  k: 3,
  M: 6,
  G: 9,
  T: 12,
  P: 15,
  E: 18,
};
const binaryPowers: Readonly<Record<string, bigint>> = {
  Ki: 10n,
  Mi: 20n,
  Gi: 30n,
  Ti: 40n,
  Pi: 50n,
  Ei: 60n,
};
const syntax = /^([+-]?)(\d+\.?\d*|\.\d+)(?:([KMGTPE]i)|([numkMGTPE]?)|[eE]([+-]?\d+))$/u;
const maxExponent = 100;

/**
 * Parses a Kubernetes quantity, such as `500m`, `1Gi` or `2e3`, into nanos. Returns undefined if it is invalid. Fractions
 * of a nano are rounded away from zero, as in Kubernetes.
 */
export function parseQuantity(text: string): bigint | undefined {
  const [, sign, digits, binary, decimal = '', exponent] = syntax.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const power = exponent === undefined ? (decimalPowers[decimal] ?? 0) : Number(exponent);
  if (Math.abs(power) > maxExponent) return undefined;
  const [whole = '', fraction = ''] = digits.split('.');
  const mantissa =
    BigInt(`${whole}${fraction}` || '0') * 2n ** (binary === undefined ? 0n : (binaryPowers[binary] ?? 0n));
  const shift = power - fraction.length + 9;
  const nanos = shift >= 0 ? mantissa * 10n ** BigInt(shift) : divideUp(mantissa, 10n ** BigInt(-shift));
  return sign === '-' ? -nanos : nanos;
}

function divideUp(value: bigint, divisor: bigint): bigint {
  return (value + divisor - 1n) / divisor;
}
