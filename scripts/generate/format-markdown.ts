/** Plain words, so that Markdown shows them as they are, on one line. */
export function escapeText(text: string): string {
  return text
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/[\\*_[\]`|]/g, '\\$&')
    .replaceAll('<', '&lt;');
}

export function formatCode(text: string): string {
  return `\`${text.replaceAll('|', '\\|')}\``;
}

/** Without padding: a changed row is one changed line. Nothing where there is no row. */
export function formatRows(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  return [headings, headings.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

export function formatPage(source: string, parts: readonly string[]): string {
  const note = `<!-- Made by "npm run generate" from ${source}. -->`;
  return `${[...parts.filter((part) => part !== ''), note].join('\n\n')}\n`;
}
