// Controls, what reverses or hides text, line separators, and halves of characters.
const unsafe = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Somebody else's text as one line that a terminal shows and does not obey. The escapes are those of JSON. */
export function plainLine(text: string): string {
  return text.replace(unsafe, (found) =>
    found
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join(''),
  );
}

/** The same for a message or a status, where the gist is enough: what is unsafe becomes a blank, and what is too much is cut. */
export function briefLine(text: string, mostChars: number): string {
  const line = text
    .slice(0, 4 * mostChars)
    .replace(unsafe, ' ')
    .replace(/\s+/g, ' ')
    .trim();
  return (line.length > mostChars ? `${line.slice(0, mostChars - 1)}…` : line).toWellFormed();
}

/** The same for text of several lines. */
export function plainLines(text: string): string {
  return text.split('\n').map(plainLine).join('\n');
}
