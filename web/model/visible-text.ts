const maxCharacters = 10_000;
// Control characters except tab and line feed, bidirectional controls, and invisible characters.
const unseen = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g;

/** Escapes and truncates untrusted text, so that it cannot disguise itself or freeze the page. */
export function toVisibleText(text: string): string {
  const shown = text
    .slice(0, maxCharacters + 1)
    .replace(unseen, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return shown.length > maxCharacters ? `${shown.slice(0, maxCharacters - 1)}…` : shown;
}
