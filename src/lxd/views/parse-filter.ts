import { RE2JS } from 're2js';
import { isJsonObject, ownProperty } from '../../base/json-object.ts';
import { UsageError } from '../../base/usage-error.ts';

type Test = (view: object, budget: Budget) => boolean;

interface Budget {
  steps: number;
}

const maxFilterChars = 4_096;
/** A repetition such as `{999}` is compiled to that many copies. */
const maxExpandedChars = 100_000;
/**
 * The limit of matching steps for one object. A match can take a step for each character of the text and each instruction of the
 * pattern.
 */
const maxSteps = 5_000_000;

/** Parses LXD's `?filter=`, such as `status eq Running and not config.user.role eq db`. Clauses combine from left to right. */
export function parseFilter(text: string): (view: object) => boolean {
  if (text.length > maxFilterChars)
    throw new UsageError(`Invalid filter: it is longer than ${maxFilterChars} characters`);
  const words = [...text.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word);
  if (words.reduce((sum, word) => sum + measureExpansion(word), 0) > maxExpandedChars)
    throw new UsageError(
      `Invalid filter: its repetitions expand to more than ${maxExpandedChars} characters`,
    );
  const clauses: (readonly [isOr: boolean, test: Test])[] = [];
  while (words.length > 0) {
    const joint = clauses.length === 0 ? 'and' : words.shift();
    if (joint !== 'and' && joint !== 'or')
      throw new UsageError('Invalid filter: clauses are joined by "and" or "or"');
    clauses.push([joint === 'or', parseClause(words)]);
  }
  return (view) => {
    const budget = { steps: maxSteps };
    return clauses.reduce(
      (result, [isOr, test]) => (isOr ? result || test(view, budget) : result && test(view, budget)),
      true,
    );
  };
}

/** An upper bound, as if all repetitions were nested around the whole word. RE2 refuses more than 1,000 copies. */
function measureExpansion(word: string): number {
  const counts = [...word.matchAll(/\{(\d+)(?:,(\d*))?\}/g)].map(
    ([, least, most]) => Number(most || least) || 1,
  );
  return (
    word.length *
    Math.min(
      1_000,
      counts.reduce((product, count) => product * count, 1),
    )
  );
}

/** Removes the clause's words from `words`. */
function parseClause(words: string[]): Test {
  const isNegated = words[0]?.toLowerCase() === 'not' && words.shift() !== undefined;
  const [field = '', operator, value] = words.splice(0, 3);
  if ((operator !== 'eq' && operator !== 'ne') || value === undefined)
    throw new UsageError('Invalid filter: a clause is "FIELD eq VALUE" or "FIELD ne VALUE"');
  const matches = compile(value);
  return (view, budget) => matches(readField(view, field), budget) === ((operator === 'eq') !== isNegated);
}

/** A value is a case-insensitive regular expression. Without anchors it must match the whole field. */
function compile(value: string): (text: string, budget: Budget) => boolean {
  try {
    const pattern = RE2JS.compile(/[$^]/.test(value) ? value : `^(?:${value})$`, RE2JS.CASE_INSENSITIVE);
    return (text, budget) => {
      budget.steps -= text.length * pattern.programSize();
      if (budget.steps >= 0) return pattern.test(text);
      throw new UsageError('Invalid filter: it is too complex for fields of this length');
    };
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
