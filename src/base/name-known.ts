/** Says what there is in place of a word that is none of it, and which one was probably meant. */
export function nameKnown(word: string, known: readonly string[]): string {
  const meant = findMeant(word, known);
  return `${meant === undefined ? 'available:' : `did you mean ${meant}? Available:`} ${known.join(', ')}`;
}

function findMeant(word: string, known: readonly string[]): string | undefined {
  return known.find((one) => isOneSlipFrom(one, word)) ?? known.find((one) => one.startsWith(word));
}

/** Whether one letter is wrong, missing, too many, or has changed places with the next. */
function isOneSlipFrom(meant: string, typed: string): boolean {
  const shorter = Math.min(meant.length, typed.length);
  let start = 0;
  while (start < shorter && meant[start] === typed[start]) start += 1;
  let end = 0;
  while (end < shorter - start && meant.at(-1 - end) === typed.at(-1 - end)) end += 1;
  const left = meant.slice(start, meant.length - end);
  const right = typed.slice(start, typed.length - end);
  const isSwapped = left.length === 2 && right === `${left[1]}${left[0]}`;
  return isSwapped || Math.max(left.length, right.length) <= 1;
}
