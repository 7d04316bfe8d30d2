import { type CelType, celTypes, listOf, mapOf, optionalOf } from './cel-type.ts';
import type { CelValue } from './cel-value.ts';

/** A function's types and cost, shared by the checker, the estimator and the evaluator. */
export interface Overload {
  /** Such as `size`, `cel.bind` or `_+_`. A leading dot marks a member function. */
  readonly name: string;
  readonly args: readonly CelType[];
  readonly result: CelType;
  readonly run: (...args: never[]) => CelValue;
  /** Returns the cost beyond the call itself, from the sizes of the arguments. */
  readonly cost: (sizes: readonly number[]) => number;
  /** Returns the maximum size of the result. The default is the sum of the arguments' sizes. */
  readonly size: (sizes: readonly number[]) => number;
}

type Run = Overload['run'];
type Price = Pick<Overload, 'cost'> & Partial<Pick<Overload, 'size'>>;

/** A function that costs nothing beyond its call. */
export function overload(signature: string, run: Run): Overload {
  return overloadWithCost({ cost: () => 0 }, signature, run);
}

/** Defines a function with a cost. The evaluator checks the arguments against the signature before it calls `run`. */
export function overloadWithCost({ cost, size = sumOf }: Price, signature: string, run: Run): Overload {
  return { ...parseSignature(signature), run, cost, size };
}

const smallResult = 32;

export function sumOf(sizes: readonly number[]): number {
  const sum = sizes.reduce((total, size) => total + size, 0);
  return Math.max(smallResult, sum);
}

/** The cost of reading every character of every argument once. Ten characters are one step. */
export const stringScanCost = { cost: (sizes: readonly number[]): number => Math.ceil(sumOf(sizes) * 0.1) };
/** The cost of visiting every item of the first argument once. */
export const listTraversalCost = { cost: ([size = 0]: readonly number[]): number => size };

const namedTypes: Readonly<Record<string, CelType>> = { ...celTypes, null_type: celTypes.null };
const builders: Readonly<Record<string, (first: CelType, second: CelType) => CelType>> = {
  list: listOf,
  map: mapOf,
  optional: optionalOf,
  type: (of) => ({ kind: 'type', of }),
};

/** `string.find(string, int): string`; a receiver before the dot, `ns::name` for a function in a namespace. */
function parseSignature(signature: string): Pick<Overload, 'args' | 'name' | 'result'> {
  const [, head = '', args = '', result = ''] = /^(.*?)\((.*)\): (.*)$/u.exec(signature) ?? [];
  const given = splitTypes(args).map(parseType);
  const dot = /^(.+)\.(\w+)$/u.exec(head);
  if (dot === null) return { name: head.replace('::', '.'), args: given, result: parseType(result) };
  const [, receiver = '', name = ''] = dot;
  return { name: `.${name}`, args: [parseType(receiver), ...given], result: parseType(result) };
}

function parseType(text: string): CelType {
  const [, outer = text, inner = ''] = /^(\w+)<(.*)>$/u.exec(text) ?? [];
  const [first = celTypes.dyn, second = celTypes.dyn] = splitTypes(inner).map(parseType);
  const build = builders[outer];
  if (build !== undefined) return build(first, second);
  if (/^[A-Z]$/u.test(outer)) return { kind: 'variable', name: outer };
  return namedTypes[outer] ?? { kind: 'opaque', name: outer };
}

/** Splits at the commas that are not within a type's own brackets. */
function splitTypes(text: string): string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  for (const [index, sign] of Array.from(text).entries()) {
    if (sign === '<') depth += 1;
    if (sign === '>') depth -= 1;
    if (sign !== ',' || depth > 0) continue;
    parts.push(text.slice(start, index).trim());
    start = index + 1;
  }
  const last = text.slice(start).trim();
  return last === '' ? parts : [...parts, last];
}
