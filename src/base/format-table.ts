import { sanitizeLine } from './sanitize-line.ts';

/** Left-aligned columns as kubectl prints them: two or more blanks apart, nothing after the last one. */
export function formatTable(
  header: readonly string[],
  rows: readonly (readonly string[])[],
  gap = 3,
): string {
  const all = [header, ...rows].map((row) => row.map(sanitizeLine));
  const widths = header.map((_, column) =>
    all.reduce((max, row) => Math.max(max, (row[column] ?? '').length), 0),
  );
  return all
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd((widths[column] ?? 0) + gap))
        .join('')
        .trimEnd(),
    )
    .join('\n');
}
