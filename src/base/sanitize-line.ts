// Control characters, format characters that reverse or hide text, line separators, and lone surrogates.
const unsafe = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Returns untrusted text as one line that is safe to print to a terminal. Unsafe characters get JSON escapes. */
export function sanitizeLine(text: string): string {
  return text.replace(unsafe, (found) =>
    found
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join(''),
  );
}

/** Like `sanitizeLine`, for a message or a status: unsafe characters become spaces, and long text is truncated. */
export function sanitizeAndTruncateLine(text: string, maxChars: number): string {
  const line = text
    .slice(0, 4 * maxChars)
    .replace(unsafe, ' ')
    .replace(/\s+/g, ' ')
    .trim();
  return (line.length > maxChars ? `${line.slice(0, maxChars - 1)}…` : line).toWellFormed();
}

/** Like `sanitizeLine`, but keeps line breaks. */
export function sanitizeLines(text: string): string {
  return text.split('\n').map(sanitizeLine).join('\n');
}

/** Returns one line of the same length or less: unsafe characters become spaces. */
export function replaceControlChars(text: string): string {
  return text.replace(unsafe, ' ');
}

/** Quotes untrusted text within a message. The text can neither close its quotes nor begin a new line. */
export function quoteText(text: string, maxChars: number): string {
  return JSON.stringify(sanitizeAndTruncateLine(text, maxChars));
}
