import { isDeepStrictEqual } from 'node:util';
import { RE2JS } from 're2js';
import { parseJson } from '../../base/json-object.ts';
import { UsageError } from '../../base/usage-error.ts';
import { readFilterField } from './read-filter-field.ts';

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

/**
 * Parses LXD's `?filter=`, such as `status eq Running and not config.user.role eq db`. Clauses combine from left to right.
 * As in Incus, a value may be a list, such as `running,stopped`. The test throws for a field that the object cannot have.
 */
export function parseFilter(text: string): (view: object) => boolean {
  if (text.length > maxFilterChars)
    throw new UsageError(`Invalid filter: it is longer than ${maxFilterChars} characters`);
  const words = [...text.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => {
    if (quoted === undefined && word.startsWith('"'))
      throw new UsageError('Invalid filter: a quote is not closed');
    return quoted ?? word;
  });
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
    // Every clause is tested, so that a wrong one is an error even if an earlier one has decided the result.
    return clauses.reduce((result, [isOr, test]) => {
      const passes = test(view, budget);
      return isOr ? result || passes : result && passes;
    }, true);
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
  const matches = Array.isArray(parseJson(value)) ? (text: string) => text === value : compile(value);
  const alternatives = new Set(value.toLowerCase().split(','));
  return (view, budget) => {
    const found = readFilterField(view, field);
    const text = String(found);
    const isEqual =
      compareTyped(found, field, value) ?? (alternatives.has(text.toLowerCase()) || matches(text, budget));
    return isEqual === ((operator === 'eq') !== isNegated);
  };
}

/** Returns undefined for a field that is compared as text. Throws if the value cannot be one of the field's type. */
function compareTyped(found: unknown, field: string, value: string): boolean | undefined {
  const refuse = (expected: string) =>
    new UsageError(`Invalid filter: the value of "${field}" must be ${expected}`);
  if (Array.isArray(found)) {
    const wanted = parseJson(value);
    if (!Array.isArray(wanted)) throw refuse('the whole list, such as ["a","b"]');
    return isDeepStrictEqual(found, wanted);
  }
  if (typeof found === 'number' && !/\d/.test(value)) throw refuse('a number');
  if (typeof found !== 'boolean') return undefined;
  if (!/^([01ft]|false|true)$/i.test(value)) throw refuse('true or false');
  return found === /^[1t]/i.test(value);
}

/** A value is a case-insensitive regular expression. Without anchors it must match the whole field. */
function compile(value: string): (text: string, budget: Budget) => boolean {
  const pattern = compilePattern(value);
  return (text, budget) => {
    budget.steps -= text.length * pattern.programSize();
    if (budget.steps >= 0) return pattern.test(text);
    throw new UsageError('Invalid filter: it is too complex for fields of this length');
  };
}

function compilePattern(value: string): RE2JS {
  try {
    return RE2JS.compile(/[$^]/.test(value) ? value : `^(?:${value})$`, RE2JS.CASE_INSENSITIVE);
  } catch {
    throw new UsageError(
      `Invalid filter: "${value}" is not a regular expression; put a backslash before a character such as "("`,
    );
  }
}
