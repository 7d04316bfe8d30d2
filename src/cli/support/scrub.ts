import { isJsonObject } from '../../base/json-object.ts';
import type { Tally } from './keep-allowed.ts';

export type Scrub = (text: string) => string;

const mark = '(withheld)';
// A shorter one would be found everywhere.
const word = /[\p{L}\p{N}]{6,}/gu;

const shapes: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [^]*?(?:-----END [A-Z ]*-----|$)/g, mark],
  // Join tokens and those of accounts are JSON in base64.
  [/\beyJ[\w+/=.-]{20,}/g, mark],
  [/\bAGE-SECRET-KEY-[\w-]+/g, mark],
  [/\b(Bearer|Basic) [\w+/=.~-]{8,}/g, `$1 ${mark}`],
  [/\/\/[^/\s@]+@/g, `//${mark}@`],
  [/\?[\w.%-]+=[^\s"']*/g, `?${mark}`],
];

/**
 * For sentences, where no list can say what is allowed: takes out what looks like a key, and every word of what was withheld
 * elsewhere, unless that word is shown anyway.
 */
export function createScrub({ kept, withheld }: Tally): Scrub {
  const wordsOf = (texts: readonly string[]) => new Set(texts.flatMap((text) => text.match(word) ?? []));
  const [secret, shown] = [wordsOf(withheld), wordsOf(kept)];
  return (text) =>
    shapes
      .reduce((rest, [shape, instead]) => rest.replace(shape, instead), text)
      .replace(word, (found) => (secret.has(found) && !shown.has(found) ? mark : found));
}

/** As JSON, with every text in it scrubbed. */
export function formatScrubbed(value: unknown, scrub: Scrub, indent = 2): string {
  return `${JSON.stringify(value, (_, one: unknown) => (typeof one === 'string' ? scrub(one) : one), indent)}\n`;
}

const logFields = [
  'level',
  'time',
  'pid',
  'part',
  'msg',
  'member',
  'queue',
  'key',
  'kind',
  'instance',
  'image',
  'pool',
  'reason',
  'term',
];

/** Of each line of musterd only fields that are known. What is none of its lines, such as the stack of a crash, is a sentence. */
export function scrubLog(log: string, scrub: Scrub): string {
  const lines = log.split(/^(\{.*)\n?/m);
  return lines.map((line, at) => (at % 2 === 0 ? scrub(line) : scrubEntry(line, scrub))).join('');
}

function scrubEntry(line: string, scrub: Scrub): string {
  try {
    const entry = JSON.parse(line) as Readonly<Record<string, unknown>>; // it begins with a brace
    const known = logFields
      .filter((name) => typeof entry[name] !== 'object')
      .map((name) => [name, entry[name]]);
    const error = isJsonObject(entry['err']) ? String(entry['err']['message']) : undefined;
    return formatScrubbed({ ...Object.fromEntries(known), error }, scrub, 0);
  } catch {
    return `${mark}\n`; // cut off
  }
}
