import { CelEvaluationError } from '../cel-error.ts';
import type { CelValue } from '../cel-value.ts';
import { type Overload, overloadWithCost, stringScanCost, sumOf } from '../overload.ts';
import { evaluateFormatString } from './format-text.ts';

const firstSize = { ...stringScanCost, size: ([size = 0]: readonly number[]): number => size };
/** The cost of a substring search: the second string may be compared at every position of the first. */
const search = {
  cost: ([text = 0, part = 0]: readonly number[]): number =>
    Math.ceil(text * 0.1) * Math.max(1, Math.ceil(part * 0.1)),
  size: firstSize.size,
};
const replaced = {
  ...stringScanCost,
  size: ([text = 0, , by = 0]: readonly number[]) => text * Math.max(1, by),
};
const joined = {
  ...stringScanCost,
  size: ([count = 0, separator = 0]: readonly number[]) => count * (separator + 100),
};
const formatted = { ...stringScanCost, size: (sizes: readonly number[]) => sumOf(sizes) * 10 };

export const stringOverloads: readonly Overload[] = [
  overloadWithCost(search, 'string.contains(string): bool', (text: string, part: string) =>
    text.includes(part),
  ),
  overloadWithCost(stringScanCost, 'string.startsWith(string): bool', (text: string, part: string) =>
    text.startsWith(part),
  ),
  overloadWithCost(stringScanCost, 'string.endsWith(string): bool', (text: string, part: string) =>
    text.endsWith(part),
  ),
  overloadWithCost(firstSize, 'string.charAt(int): string', charAt),
  overloadWithCost(search, 'string.indexOf(string): int', (text: string, part: string) =>
    indexOf(text, part, 0n),
  ),
  overloadWithCost(search, 'string.indexOf(string, int): int', indexOf),
  overloadWithCost(search, 'string.lastIndexOf(string): int', (text: string, part: string) =>
    lastIndexOf(text, part),
  ),
  overloadWithCost(search, 'string.lastIndexOf(string, int): int', lastIndexOf),
  overloadWithCost(firstSize, 'string.lowerAscii(): string', (text: string) =>
    text.replaceAll(/[A-Z]/gu, (letter) => letter.toLowerCase()),
  ),
  overloadWithCost(firstSize, 'string.upperAscii(): string', (text: string) =>
    text.replaceAll(/[a-z]/gu, (letter) => letter.toUpperCase()),
  ),
  overloadWithCost(firstSize, 'string.trim(): string', (text: string) => text.replaceAll(blanks, '')),
  overloadWithCost(firstSize, 'string.reverse(): string', (text: string) =>
    Array.from(text).toReversed().join(''),
  ),
  overloadWithCost(
    replaced,
    'string.replace(string, string): string',
    (text: string, part: string, by: string) => replace(text, part, by),
  ),
  overloadWithCost(replaced, 'string.replace(string, string, int): string', replace),
  overloadWithCost(firstSize, 'string.split(string): list<string>', (text: string, separator: string) =>
    split(text, separator),
  ),
  overloadWithCost(firstSize, 'string.split(string, int): list<string>', split),
  overloadWithCost(firstSize, 'string.substring(int): string', (text: string, start: bigint) =>
    substring(text, start),
  ),
  overloadWithCost(firstSize, 'string.substring(int, int): string', substring),
  overloadWithCost(stringScanCost, 'list<string>.join(): string', (parts: readonly string[]) =>
    parts.join(''),
  ),
  overloadWithCost(
    joined,
    'list<string>.join(string): string',
    (parts: readonly string[], separator: string) => parts.join(separator),
  ),
  overloadWithCost(
    formatted,
    'string.format(list<dyn>): string',
    (pattern: string, values: readonly CelValue[]) => evaluateFormatString(pattern, values),
  ),
  overloadWithCost(firstSize, 'strings::quote(string): string', quote),
];

/** Unicode white space. JavaScript's \s would also match the byte order mark. */
const blanks = /^[\p{White_Space}]+|[\p{White_Space}]+$/gu;

/** Indexes count code points. */
function charAt(text: string, index: bigint): string {
  const characters = Array.from(text);
  if (index === BigInt(characters.length)) return '';
  return characters[checkIndex(index, characters.length)] ?? '';
}

function indexOf(text: string, part: string, start: bigint): bigint {
  const characters = Array.from(text);
  const from = checkIndex(start, characters.length);
  const rest = characters.slice(from).join('');
  const found = rest.indexOf(part);
  return found < 0 ? -1n : BigInt(from + Array.from(rest.slice(0, found)).length);
}

function lastIndexOf(text: string, part: string, start?: bigint): bigint {
  const characters = Array.from(text);
  const until = start === undefined ? characters.length : checkIndex(start, characters.length);
  const head = characters.slice(0, until + Array.from(part).length).join('');
  const found = head.lastIndexOf(part);
  return found < 0 ? -1n : BigInt(Array.from(head.slice(0, found)).length);
}

function substring(text: string, start: bigint, end?: bigint): string {
  const characters = Array.from(text);
  const from = checkIndex(start, characters.length);
  const to = end === undefined ? characters.length : checkIndex(end, characters.length);
  if (from > to) throw new CelEvaluationError(`invalid substring range. start: ${from}, end: ${to}`);
  return characters.slice(from, to).join('');
}

function checkIndex(index: bigint, length: number): number {
  if (index < 0n || index > BigInt(length)) throw new CelEvaluationError(`index out of range: ${index}`);
  return Number(index);
}

function replace(text: string, part: string, by: string, limit = -1n): string {
  if (limit < 0n) return text.replaceAll(part, () => by);
  const pieces = part === '' ? Array.from(text) : text.split(part);
  const count = Math.min(Number(limit), pieces.length - (part === '' ? 0 : 1));
  if (part === '') return pieces.map((piece, index) => (index < count ? by + piece : piece)).join('');
  return [pieces.slice(0, count + 1).join(by), ...pieces.slice(count + 1)].join(part);
}

function split(text: string, separator: string, limit = -1n): string[] {
  if (limit === 0n) return [];
  const pieces = separator === '' ? Array.from(text) : text.split(separator);
  if (limit < 0n || pieces.length <= Number(limit)) return pieces;
  const kept = pieces.slice(0, Number(limit) - 1);
  return [...kept, pieces.slice(Number(limit) - 1).join(separator)];
}

const escapes: Readonly<Record<string, string>> = {
  '\u0007': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
};

function quote(text: string): string {
  return `"${text.replaceAll(/[\u0007\b\f\n\r\t\v\\"]/gu, (sign) => escapes[sign] ?? sign)}"`;
}
