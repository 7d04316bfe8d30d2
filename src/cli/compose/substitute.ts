import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { DocumentError, type SourceLocation } from '../../documents/document-error.ts';
import { maxDefaultDepth, type ChargeSizeBudget } from './limits.ts';

export interface Scope {
  readonly lookUp: (name: string) => string | undefined;
  readonly charge: ChargeSizeBudget;
  /** Reports what Compose warns about. `key` is a path in the Compose file, or a file and a line. */
  readonly note: (key: string, text: string) => void;
}

export interface ValueLocation extends SourceLocation {
  /** The key that notes to the user name as the location of the value. */
  readonly key: string;
}

/** Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and the other forms of the Compose specification. */
export function substitute(text: string, scope: Scope, site: ValueLocation, depth = 0): string {
  if (depth > maxDefaultDepth)
    throw new DocumentError(site, `variables are nested more than ${maxDefaultDepth} levels deep`);
  const references = /\$(?:(\$)|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(\}|:?[-+?])|\{)/g;
  let result = '';
  let done = 0;
  for (let found = references.exec(text); found !== null; found = references.exec(text)) {
    const [, dollar, bare, braced, operator = '}'] = found;
    const name = bare ?? braced;
    const start = references.lastIndex;
    const end = operator === '}' ? start - 1 : findClosingBrace(text, start);
    if ((dollar ?? name) === undefined || end < 0) throw new DocumentError(site, invalidReference);
    const fill = (): string => substitute(text.slice(start, end), scope, site, depth + 1);
    const value = name === undefined ? '$' : resolve({ name, operator, fill }, scope, site);
    scope.charge(value.length + costOfReference, site);
    result += text.slice(done, found.index) + value;
    done = references.lastIndex = end + 1;
  }
  return result + text.slice(done);
}

const costOfReference = 8;
// The message omits the value, which may be a password.
const invalidReference =
  'invalid variable reference; write ${NAME} or ${NAME:-default} on one line, or $$ for a dollar sign';

/** Returns the index of the matching closing brace, or else of the last closing brace in the line, or -1. */
function findClosingBrace(text: string, start: number): number {
  let open = 1;
  let last = -1;
  for (let index = start; open > 0 && index < text.length && text[index] !== '\n'; index += 1) {
    if (text[index] === '{') open += 1;
    if (text[index] === '}') [open, last] = [open - 1, index];
  }
  return last;
}

interface Reference {
  readonly name: string;
  /** The operator after the variable's name, such as `:-`, or `}` if the reference has none. */
  readonly operator: string;
  /** Returns the text after the operator. It is evaluated only if it is used. */
  readonly fill: () => string;
}

function resolve({ name, operator, fill }: Reference, scope: Scope, site: ValueLocation): string {
  const found = scope.lookUp(name);
  const value = operator.startsWith(':') && found === '' ? undefined : found;
  if (operator.endsWith('+')) return value === undefined ? '' : fill();
  if (value !== undefined) return value;
  if (operator.endsWith('-')) return fill();
  const problem = `the variable ${sanitizeAndTruncateLine(name, 80)} is ${found === '' ? 'empty' : 'not set'}`;
  if (operator.endsWith('?'))
    throw new DocumentError(
      site,
      `${problem}: ${sanitizeAndTruncateLine(fill(), 200) || 'set it, for example in .env'}`,
    );
  scope.note(site.key, `${problem}; using an empty string`);
  return '';
}
