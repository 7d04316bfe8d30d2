import { parseJson } from './json-object.ts';

/**
 * The limit of values in a body. An object has at most 50,000 fields and items, and as many again in managedFields. A
 * patch may replace all of them.
 */
export const maxJsonValues = 200_000;
/**
 * The depth limit for bodies with a fixed structure. The deepest of them, an LXD instance with its snapshots' devices,
 * has five levels.
 */
const maxDepth = 32;

/**
 * Returns how a client's JSON exceeds the limits, if it does. This allocates nothing, whereas parsing a million nested
 * lists takes seconds. The text need not be valid.
 */
export function findJsonLimitViolation(text: string): string | undefined {
  let values = 0;
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at += 1) {
    const sign = text[at];
    if (sign === '"') isInString = !isInString;
    else if (isInString) at += Number(sign === '\\');
    else if (sign === ']' || sign === '}') depth -= 1;
    else if (sign === ',' || sign === '[' || sign === '{') {
      values += 1;
      depth += Number(sign !== ',');
      if (depth > maxDepth) return `is nested more than ${maxDepth} levels deep`;
      if (values > maxJsonValues) return `has more than ${maxJsonValues} fields and items`;
    }
  }
  return undefined;
}

/** Returns undefined for JSON that is invalid or exceeds the limits. */
export function parseSmallJson(text: string): unknown {
  return findJsonLimitViolation(text) === undefined ? parseJson(text) : undefined;
}
