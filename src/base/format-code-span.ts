import { sanitizeLine } from './sanitize-line.ts';

// This also keeps the delimiter below 80 backticks, beyond which GitHub's parser sees none.
const maxChars = 1_000;

/**
 * Returns untrusted text as Markdown that shows it literally. Backslashes would not be enough: forges look for mentions,
 * references and emoji in the rendered text, and skip only code.
 */
export function formatCodeSpan(text: string): string {
  const line = sanitizeLine(text);
  const shown = line.length > maxChars ? `${line.slice(0, maxChars - 1).toWellFormed()}…` : line;
  const runs = new Set(shown.match(/`+/g));
  let delimiter = '`';
  while (runs.has(delimiter)) delimiter += '`';
  // A parser removes one space from each end.
  const padding = /^[` ]|[` ]$|^$/.test(shown) ? ' ' : '';
  return `${delimiter}${padding}${shown}${padding}${delimiter}`;
}
