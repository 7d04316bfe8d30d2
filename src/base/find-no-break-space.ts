export const noBreakSpaceProblem =
  'a no-break space (U+00A0) is in the place of a space, as in text copied from a web page; replace it';

/** Matches a no-break space in the indentation, after a list's dash, or after a key's colon. Elsewhere it is ordinary text. */
const misplaced = /^[ \t-]*(?:[\w"'./][\w"'./-]*:)?\u00a0/;
/**
 * The maximum distance from the error, in lines. A no-break space that is further away is more likely part of a block
 * of text.
 */
const maxDistance = 10;

/**
 * Returns the line of a no-break space that explains a YAML syntax error. Lines count from 0. The parser reads that
 * character as text, and so fails on the line before it or on a later one.
 */
export function findNoBreakSpace(text: string, errorLine: number): number | undefined {
  const line = text.split(/\r\n?|\n/, errorLine + 2).findLastIndex((one) => misplaced.test(one));
  return line < Math.max(0, errorLine - maxDistance) ? undefined : line;
}
