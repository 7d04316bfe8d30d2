export interface SplitCommand {
  readonly words: readonly string[];
  /** The shell operator at which Compose stops reading, if there is one. */
  readonly operator?: string;
}

/**
 * Splits `command` or `entrypoint` as Compose does, which differs from a shell: a backslash escapes any character, also between
 * double quotes. Returns undefined for an open quote or a bare parenthesis.
 */
export function splitCommand(line: string): SplitCommand | undefined {
  const pieces =
    /([ \t\r\n]+)|([;&|<>])|'([^']*)'|("[^"\\]*(?:\\.[^"\\]*)*"|\\.)|(`[^`]*`|\$\([^()]*\)|[^ \t\r\n;&|<>'"\\`()$]+|\$)|./gs;
  const words: string[] = [];
  let isInWord = false;
  for (const [, blank, operator, single, escaped, plain] of line.matchAll(pieces)) {
    if (operator !== undefined)
      return { words: operator === '>' && isInWord ? withoutDescriptor(words) : words, operator };
    const text = single ?? plain ?? escaped?.replaceAll(/\\(.)|"/gs, unescape);
    if (text !== undefined) words.push(joinPiece(isInWord ? words.pop() : undefined, text));
    else if (blank === undefined) return undefined;
    isInWord = text !== undefined;
  }
  return { words };
}

/** The 2 of `2>log` belongs to the operator. */
function withoutDescriptor(words: readonly string[]): readonly string[] {
  return /^\d+$/.test(words.at(-1) ?? '') ? words.slice(0, -1) : words;
}

function joinPiece(start: string | undefined, text: string): string {
  return `${start ?? ''}${text}`;
}

function unescape(_whole: string, letter = ''): string {
  return { n: '\n', t: '\t' }[letter] ?? letter;
}
