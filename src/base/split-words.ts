/** Splits a command line with a shell's quoting rules, but expands nothing. Returns undefined for an unclosed quote. */
export function splitWords(line: string): string[] | undefined {
  const pieces = /(\s+)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\]+)|./gs;
  const words: string[] = [];
  let isInWord = false;
  for (const [, blank, single, double, escaped, plain] of line.matchAll(pieces)) {
    const text = single ?? double?.replaceAll(/\\(["\\$`])/g, '$1') ?? escaped ?? plain;
    if (text !== undefined) words.push(`${isInWord ? (words.pop() ?? '') : ''}${text}`);
    else if (blank === undefined) return undefined;
    isInWord = text !== undefined;
  }
  return words;
}
