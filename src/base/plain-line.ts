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
