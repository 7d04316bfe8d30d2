import { noBreakSpaceProblem } from '../base/find-no-break-space.ts';
import { findClosestWord } from '../base/suggest-valid-values.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';

/** `path` names the mapping that holds the key, and is empty at the top level. */
export function describeUnknownKey(key: string, path: string, known: readonly string[]): string {
  const meant = findClosestWord(key, known);
  const listed = known.length === 0 ? 'it takes no keys' : `valid keys: ${known.toSorted().join(', ')}`;
  const guess = meant === undefined ? listed : `did you mean "${meant}"?`;
  const hint = key.includes('\u00a0') ? noBreakSpaceProblem : guess;
  return `unknown key "${sanitizeAndTruncateLine(key, 80)}"${path === '' ? '' : ` in ${sanitizeAndTruncateLine(path, 200)}`}; ${hint}`;
}
