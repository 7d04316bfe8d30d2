import { RE2JS } from 're2js';
import { isJsonObject, ownProperty } from '../../base/json-object.ts';
import { UsageError } from '../../base/usage-error.ts';

type Test = (view: object) => boolean;

const maxFilterChars = 4_096;

/** Parses LXD's `?filter=`, such as `status eq Running and not config.user.role eq db`. Clauses combine from left to right. */
export function parseFilter(text: string): Test {
  if (text.length > maxFilterChars)
    throw new UsageError(`Invalid filter: it is longer than ${maxFilterChars} characters`);
  const words = [...text.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word);
  const clauses: (readonly [isOr: boolean, test: Test])[] = [];
  while (words.length > 0) {
    const joint = clauses.length === 0 ? 'and' : words.shift();
    if (joint !== 'and' && joint !== 'or')
      throw new UsageError('Invalid filter: clauses are joined by "and" or "or"');
    clauses.push([joint === 'or', parseClause(words)]);
  }
  return (view) =>
    clauses.reduce((result, [isOr, test]) => (isOr ? result || test(view) : result && test(view)), true);
}

/** Removes the clause's words from `words`. */
function parseClause(words: string[]): Test {
  const isNegated = words[0]?.toLowerCase() === 'not' && words.shift() !== undefined;
  const [field = '', operator, value] = words.splice(0, 3);
  if ((operator !== 'eq' && operator !== 'ne') || value === undefined)
    throw new UsageError('Invalid filter: a clause is "FIELD eq VALUE" or "FIELD ne VALUE"');
  const matches = compile(value);
  return (view) => matches(readField(view, field)) === ((operator === 'eq') !== isNegated);
}

/** A value is a case-insensitive regular expression. Without anchors it must match the whole field. */
function compile(value: string): (text: string) => boolean {
  try {
    const pattern = RE2JS.compile(/[$^]/.test(value) ? value : `^(?:${value})$`, RE2JS.CASE_INSENSITIVE);
    return (text) => pattern.matcher(text).find();
  } catch {
    return (text) => text.toLowerCase() === value.toLowerCase();
  }
}

/** Tries the whole path as a key first, because the keys of `config` contain dots. */
function readField(view: unknown, field: string): string {
  if (!isJsonObject(view)) return '';
  const whole = ownProperty(view, field);
  if (['string', 'number', 'boolean'].includes(typeof whole)) return String(whole);
  const dot = field.indexOf('.');
  return dot < 0 ? '' : readField(ownProperty(view, field.slice(0, dot)), field.slice(dot + 1));
}
