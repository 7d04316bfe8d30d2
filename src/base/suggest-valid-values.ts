/** Lists the valid words in place of an unknown one, and names the one that was probably meant. */
export function suggestValidValues(word: string, known: readonly string[]): string {
  const meant = findClosestWord(word, known);
  return `${meant === undefined ? 'available:' : `did you mean ${meant}? Available:`} ${known.join(', ')}`;
}

/** Returns the nearest known word, or undefined if none is near. Case, dashes and underscores do not count. */
export function findClosestWord(word: string, known: readonly string[]): string | undefined {
  const typed = simplify(word);
  const allowed = Math.min(3, Math.max(1, Math.floor(typed.length / 4)));
  const [nearest] = known
    .filter((one) => Math.abs(simplify(one).length - typed.length) <= allowed)
    .map((one) => ({ one, edits: countEdits(simplify(one), typed) }))
    .filter(({ edits }) => edits <= allowed)
    .toSorted((left, right) => left.edits - right.edits);
  return nearest?.one ?? known.find((one) => one.startsWith(word));
}

function simplify(word: string): string {
  return word.toLowerCase().replace(/[-_]/g, '');
}

/** The Damerau-Levenshtein distance: a wrong, missing, extra or swapped letter is one edit. */
function countEdits(left: string, right: string): number {
  const rows = Array.from({ length: left.length + 1 }, (): number[] => []);
  const at = (row: number, column: number): number => rows[row]?.[column] ?? Infinity;
  for (const [i, row] of rows.entries()) {
    for (let j = 0; j <= right.length; j += 1) {
      const isSwapped = left[i - 1] === right[j - 2] && left[i - 2] === right[j - 1];
      const replaced = at(i - 1, j - 1) + Number(left[i - 1] !== right[j - 1]);
      const swapped = isSwapped ? at(i - 2, j - 2) + 1 : Infinity;
      row.push(i * j === 0 ? i + j : Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, replaced, swapped));
    }
  }
  return at(left.length, right.length);
}
