/** The words of a command line, with quotes and backslashes as a shell takes them and nothing expanded. Undefined: a quote is open. */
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
