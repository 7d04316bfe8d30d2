import { isJsonObject } from '../../base/json-object.ts';
import type { ExaminedStrings } from './keep-allowlisted-values.ts';

export type RedactText = (text: string) => string;

const mark = '(withheld)';
// Only words of six characters or more are scrubbed, because shorter ones would match everywhere.
const word = /[\p{L}\p{N}]{6,}/gu;

const shapes: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [^]*?(?:-----END [A-Z ]*-----|$)/g, mark],
  // Join tokens and ServiceAccount tokens are base64-encoded JSON.
  [/\beyJ[\w+/=.-]{20,}/g, mark],
  [/\bAGE-SECRET-KEY-[\w-]+/g, mark],
  [/\b(Bearer|Basic) [\w+/=.~-]{8,}/g, `$1 ${mark}`],
  [/\/\/[^/\s@]+@/g, `//${mark}@`],
  [/\?[\w.%-]+=[^\s"']*/g, `?${mark}`],
];

/**
 * Returns a scrubber for free text, where no allowlist applies. It removes anything that looks like a key, and every word of
 * a withheld value, unless that word is shown elsewhere anyway.
 */
export function createRedactor({ kept, withheld }: ExaminedStrings): RedactText {
  const wordsOf = (texts: readonly string[]) => new Set(texts.flatMap((text) => text.match(word) ?? []));
  const secret = wordsOf(withheld);
  const shown = wordsOf(kept);
  return (text) =>
    shapes
      .reduce((rest, [shape, instead]) => rest.replace(shape, instead), text)
      .replace(word, (found) => (secret.has(found) && !shown.has(found) ? mark : found));
}

/** Formats as JSON, with every string scrubbed. */
export function formatRedacted(value: unknown, scrub: RedactText, indent = 2): string {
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

/** Keeps only known fields of musterd's JSON lines. Other lines, such as a crash's stack trace, are scrubbed as free text. */
export function redactLog(log: string, scrub: RedactText): string {
  const lines = log.split(/^(\{.*)\n?/m);
  return lines.map((line, at) => (at % 2 === 0 ? scrub(line) : scrubEntry(line, scrub))).join('');
}

function scrubEntry(line: string, scrub: RedactText): string {
  try {
    const entry = JSON.parse(line) as Readonly<Record<string, unknown>>; // the line begins with a brace
    const known = logFields
      .filter((name) => typeof entry[name] !== 'object')
      .map((name) => [name, entry[name]]);
    const error = isJsonObject(entry['err']) ? String(entry['err']['message']) : undefined;
    return formatRedacted({ ...Object.fromEntries(known), error }, scrub, 0);
  } catch {
    return `${mark}\n`; // the line is truncated
  }
}
