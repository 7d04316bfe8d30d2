import { DocumentError, type SourceLocation } from '../../documents/document-error.ts';
import { checkValueLength, variableCostChars } from './limits.ts';
import { substitute, type Scope } from './substitute.ts';

export interface EnvFile {
  readonly file: string;
  readonly text: string;
  /** Compose's `format: raw`: no quotes, no comments after a value, and no variables. */
  readonly isRaw?: boolean;
}

interface Cursor {
  readonly file: string;
  readonly text: string;
  index: number;
  line: number;
}

/** Adds the variables of a `.env` or an `env_file` to `variables`, by Compose's rules. References look in `outer` first. */
export function parseEnvFile(
  { file, text, isRaw = false }: EnvFile,
  outer: Scope,
  variables: Map<string, string>,
): void {
  outer.charge(text.length, { file });
  // Accept CR line endings too. Compose would read such a file as one long value.
  const cursor = {
    file,
    text: text.replaceAll(text.includes('\n') ? '\r\n' : '\r', '\n'),
    index: 0,
    line: 1,
  };
  const scope = { ...outer, lookUp: (name: string) => outer.lookUp(name) ?? variables.get(name) };
  while (skipToStatement(cursor)) {
    const site = { file, line: cursor.line, key: `${file}:${cursor.line}` };
    outer.charge(variableCostChars, site);
    const name = isRaw ? take(cursor, /[^=\n]*/y) : readName(cursor);
    const hasValue = take(cursor, /[=:]?/y) !== '';
    const fill = (template: string): string => substitute(template, scope, site);
    const read = (): string => (isRaw ? take(cursor, /[^\n]*/y) : readValue(cursor, fill));
    const value = hasValue ? read() : outer.lookUp(name);
    if (!hasValue) outer.charge(value?.length ?? 0, site);
    if (value !== undefined) variables.set(name, value);
  }
}

/** Consumes and returns the text that `pattern` matches at the cursor. The pattern must have the sticky flag. */
function take(cursor: Cursor, pattern: RegExp): string {
  pattern.lastIndex = cursor.index;
  return advance(cursor, pattern.exec(cursor.text)?.[0].length ?? 0);
}

function advance(cursor: Cursor, length: number): string {
  const taken = cursor.text.slice(cursor.index, cursor.index + length);
  cursor.index += length;
  for (let at = taken.indexOf('\n'); at >= 0; at = taken.indexOf('\n', at + 1)) cursor.line += 1;
  return taken;
}

/** Returns false at the end of the file. */
function skipToStatement(cursor: Cursor): boolean {
  while (take(cursor, /\s+|#[^\n]*/y) !== '');
  return cursor.index < cursor.text.length;
}

function readName(cursor: Cursor): string {
  take(cursor, /export[^\S\n]+/y);
  const name = take(cursor, /[^=:\n]*/y).trimEnd();
  const [wrong] = /[^\p{L}\p{N}_.[\]-]/u.exec(name) ?? [];
  if (wrong === undefined) return name;
  // The message omits the line, which may be the rest of a password.
  const problem = `a variable name cannot contain ${wrong === ' ' ? 'a space' : JSON.stringify(wrong)}`;
  throw new DocumentError(placeOf(cursor), `${problem}; write NAME=VALUE, or begin a comment with #`);
}

function readValue(cursor: Cursor, fill: (template: string) => string): string {
  take(cursor, /[^\S\n]*/y);
  const quote = cursor.text[cursor.index];
  if (quote !== '"' && quote !== "'") {
    const [value = ''] = take(cursor, /[^\n]*/y).split(' #', 1);
    return fill(value.trimEnd());
  }
  const quoted = readQuoted(cursor, quote);
  if (quote === "'") return quoted.replaceAll(/\\./gs, (pair) => (pair === "\\'" ? "'" : pair));
  return fill(quoted.replaceAll(/\\(?:0([0-3][0-7]{2})|(0\d{0,3})|(.))/gs, unescape));
}

/** Returns the text between the quotes, which may span lines. */
function readQuoted(cursor: Cursor, quote: string): string {
  const { text, index: start } = cursor;
  let end = start + 1;
  while (end < text.length && text[end] !== quote) end += text[end] === '\\' ? 2 : 1;
  if (end >= text.length) throw new DocumentError(placeOf(cursor), `the quote ${quote} is not closed`);
  checkValueLength(end - start, placeOf(cursor));
  return advance(cursor, end + 1 - start).slice(1, -1);
}

const escapes: ReadonlyMap<string, string> = new Map(
  Object.entries({
    a: '\x07',
    b: '\b',
    f: '\f',
    n: '\n',
    r: '\r',
    t: '\t',
    v: '\v',
    $: '$$',
    '"': '"',
    '\\': '\\',
  }),
);

function unescape(whole: string, octal?: string, digits?: string, letter = ''): string {
  if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8));
  // Compose removes the zero of an invalid octal escape.
  return digits === undefined ? (escapes.get(letter) ?? whole) : `\\${digits.slice(1)}`;
}

function placeOf({ file, line }: Cursor): SourceLocation {
  return { file, line };
}
