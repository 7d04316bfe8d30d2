/** What programs may rely on, by subject. */
export interface Surface {
  /** Names that must stay, in any order. */
  readonly sets: Lists;
  /** Columns, which must also keep their positions. */
  readonly sequences: Lists;
}

export type Lists = Readonly<Record<string, readonly string[]>>;

export const snapshotFile = 'test/fixtures/public-surface.json';

/** Returns one line for each removal or reordering. Additions are allowed, in a sequence only at its end. */
export function findBreaks(promised: Surface, current: Surface): readonly string[] {
  const removed = Object.entries(promised.sets).flatMap(([subject, names]) => {
    const present = new Set(current.sets[subject]);
    return names.filter((name) => !present.has(name)).map((name) => `${subject}: ${name} was removed`);
  });
  const moved = Object.entries(promised.sequences).flatMap(([subject, names]) => {
    const present = current.sequences[subject] ?? [];
    if (names.every((name, index) => present[index] === name)) return [];
    return [`${subject}: [${names.join(', ')}] became [${present.join(', ')}]`];
  });
  return [...removed, ...moved];
}
