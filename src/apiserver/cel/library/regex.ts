import { RE2JS } from 're2js';
import { CelEvaluationError } from '../cel-error.ts';
import { type Overload, overloadWithCost } from '../overload.ts';

/** Returns the cost of a match, for which the text is scanned once for every state of the pattern. */
const matchCost = ([text = 0, pattern = 0]: readonly number[]): number =>
  Math.ceil((text + 1) * 0.1) * Math.max(1, Math.ceil(pattern * 0.25));
const options = { cost: matchCost };
const firstOnly = { cost: matchCost, size: ([text = 0]: readonly number[]): number => text };

export const regexOverloads: readonly Overload[] = [
  overloadWithCost(options, 'matches(string, string): bool', isMatch),
  overloadWithCost(options, 'string.matches(string): bool', isMatch),
  overloadWithCost(
    firstOnly,
    'string.find(string): string',
    (text: string, pattern: string) => findAll(text, pattern, 1)[0] ?? '',
  ),
  overloadWithCost(firstOnly, 'string.findAll(string): list<string>', (text: string, pattern: string) =>
    findAll(text, pattern),
  ),
  overloadWithCost(
    firstOnly,
    'string.findAll(string, int): list<string>',
    (text: string, pattern: string, limit: bigint) =>
      findAll(text, pattern, limit < 0n ? undefined : Number(limit)),
  ),
];

function isMatch(text: string, pattern: string): boolean {
  return compilePattern(pattern).test(text);
}

function findAll(text: string, pattern: string, limit = Number.POSITIVE_INFINITY): string[] {
  const matcher = compilePattern(pattern).matcher(text);
  const found: string[] = [];
  while (found.length < limit && matcher.find()) found.push(matcher.group() ?? '');
  return found;
}

const compiled = new Map<string, RE2JS>();
const maxCompiled = 256;

/** RE2 matches in linear time for any pattern. Cached, because rules use the same few patterns repeatedly. */
export function compilePattern(pattern: string): RE2JS {
  const known = compiled.get(pattern);
  if (known !== undefined) return known;
  try {
    const fresh = RE2JS.compile(pattern);
    if (compiled.size >= maxCompiled) compiled.clear();
    compiled.set(pattern, fresh);
    return fresh;
  } catch (error) {
    throw new CelEvaluationError(error instanceof Error ? error.message : String(error), { cause: error });
  }
}
