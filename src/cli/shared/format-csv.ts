import { plainLine } from '../../base/plain-line.ts';

// Terminal control characters and bidirectional overrides. Tabs, line ends and joiners are kept as text.
const unsafe = /\r(?!\n)|[^\P{Cc}\t\n\r]|[\p{Cs}\u202a-\u202e\u2066-\u2069]/gu;
// Spreadsheets skip leading blanks, and some take the full-width signs too.
const formulaStart = /^[\s\p{Cf}]*[=+\-@\uff1d\uff0b\uff0d\uff20]|^[\t\r]/u;
const harmless = /^(-|[-+]?\d+(\.\d+)?%?)$/;

/** RFC 4180, with LF after each row. Text that a spreadsheet would run as a formula gets a leading apostrophe. */
export function formatCsv(rows: readonly (readonly string[])[]): string {
  return rows.map((row) => `${row.map(formatCell).join(',')}\n`).join('');
}

function formatCell(text: string): string {
  const guard = formulaStart.test(text) && !harmless.test(text) ? "'" : '';
  const cell = guard + text.replace(unsafe, plainLine);
  return /[",\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}
