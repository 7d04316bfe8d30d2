import { CelEvaluationError } from '../cel-error.ts';
import { CelDuration, type CelMap, CelTimestamp, type CelValue, sizeOf } from '../cel-value.ts';
import { compareNumbers, isEqual } from '../equality.ts';
import { type Overload, overloadWithCost, overload } from '../overload.ts';

const surrogate = /[\ud800-\udfff]/;
/** Counting is free for short strings. A long one must be scanned, and rules may ask for its size repeatedly. */
const countCost = { cost: ([size = 0]: readonly number[]): number => Math.floor(size / 200) };
const cheapest = { cost: (sizes: readonly number[]): number => Math.ceil(Math.min(...sizes) * 0.1) };
const free = { cost: (): number => 0 };
/** A search costs one step per item of the second argument. */
const search = { cost: ([, size = 0]: readonly number[]): number => size };

type Ordered = readonly [sign: string, holds: (order: number) => boolean];

const orders: readonly Ordered[] = [
  ['<', (order) => order < 0],
  ['<=', (order) => order <= 0],
  ['>', (order) => order > 0],
  ['>=', (order) => order >= 0],
];
const numbers = ['int', 'uint', 'double'];
const others = ['bool', 'string', 'bytes', 'timestamp', 'duration'];

/** Numbers may be compared across their types. */
const comparable = [
  ...numbers.flatMap((left) => numbers.map((right) => [left, right] as const)),
  ...others.map((type) => [type, type] as const),
];

export const comparisonOverloads: readonly Overload[] = [
  overloadWithCost(cheapest, '_==_(A, A): bool', (a: CelValue, b: CelValue) => isEqual(a, b)),
  overloadWithCost(cheapest, '_!=_(A, A): bool', (a: CelValue, b: CelValue) => !isEqual(a, b)),
  ...orders.flatMap(([sign, holds]) =>
    comparable.map(([left, right]) =>
      overloadWithCost(
        left === 'string' || left === 'bytes' ? cheapest : free,
        `_${sign}_(${left}, ${right}): bool`,
        (a: CelValue, b: CelValue) => holds(compareValues(a, b)),
      ),
    ),
  ),
  overload('!_(bool): bool', (value: boolean) => !value),
  overloadWithCost(search, '@in(A, list<A>): bool', (item: CelValue, list: readonly CelValue[]) =>
    list.some((other) => isEqual(item, other)),
  ),
  overload('@in(A, map<A, B>): bool', (key: CelValue, map: CelMap) => map.get(key) !== undefined),
  ...['string', 'bytes', 'list<A>', 'map<A, B>'].flatMap((type) => [
    overloadWithCost(type === 'string' ? countCost : free, `size(${type}): int`, countParts),
    overloadWithCost(type === 'string' ? countCost : free, `${type}.size(): int`, countParts),
  ]),
  overload('dyn(A): dyn', (value: CelValue) => value),
];

/** The size of a string is its number of code points, not of UTF-16 code units. */
function countParts(value: CelValue): bigint {
  if (typeof value !== 'string') return BigInt(sizeOf(value));
  if (!surrogate.test(value)) return BigInt(value.length);
  let count = 0;
  for (const _character of value) count += 1;
  return BigInt(count);
}

/** Returns a negative number, 0 or a positive number if `left` is less, equal or greater, and NaN if they are unordered. */
export function compareValues(left: CelValue, right: CelValue): number {
  const order = compareNumbers(left, right);
  if (order !== undefined) return order;
  if (typeof left === 'string' && typeof right === 'string') return compareText(left, right);
  if (typeof left === 'boolean' && typeof right === 'boolean') return Number(left) - Number(right);
  if (left instanceof Uint8Array && right instanceof Uint8Array) return Buffer.compare(left, right);
  const isTime = left instanceof CelTimestamp && right instanceof CelTimestamp;
  const isSpan = left instanceof CelDuration && right instanceof CelDuration;
  if (isTime || isSpan) return Number(left.nanos - right.nanos);
  throw new CelEvaluationError('no such overload');
}

/** Compares by code point, like UTF-8 bytes. JavaScript's own order differs above U+FFFF. */
function compareText(left: string, right: string): number {
  if (left === right) return 0;
  return Buffer.compare(Buffer.from(left), Buffer.from(right));
}
