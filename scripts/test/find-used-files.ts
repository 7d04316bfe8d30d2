// Which helper files and pages a run can load, so that a change to one outdates only the passes of those runs.
import path from 'node:path';

/**
 * Returns the files in `texts` that `start` names, directly or through each other. Helpers are started as programs too, so
 * any mention of a file's base name counts, not only an import. That finds too many files rather than too few.
 * Also returns the pages that they name by path.
 */
export function findUsedFiles(
  start: readonly string[],
  texts: ReadonlyMap<string, string>,
): ReadonlySet<string> {
  const filesByName = Map.groupBy(
    texts.keys().filter((file) => !file.endsWith('.test.ts')),
    (file) => path.basename(file),
  );
  const used = new Set(start);
  for (const file of used) {
    const text = texts.get(file) ?? '';
    // A comment that points to a page does not read it.
    const pages = text.match(/(?<=')[\w./-]+\.md(?=')/g) ?? [];
    for (const page of pages) used.add(page);
    // A path into `src/` names no helper, even if one has the same base name.
    const withoutSources = text.replaceAll(/\bsrc\/[\w./-]+/g, '');
    const names = [
      ...(withoutSources.match(/[\w.-]+\.(?:ts|sh)\b/g) ?? []),
      ...listGuestFiles(text).map((one) => path.basename(one)),
    ];
    for (const other of names.flatMap((name) => filesByName.get(name) ?? []))
      if (canReach(file, text, other)) used.add(other);
  }
  return used;
}

/** Benchmarks share base names with the helpers that every run loads, and other code can reach them only by their path. */
function canReach(file: string, text: string, other: string): boolean {
  return !other.startsWith('bench/') || file.startsWith('bench/') || text.includes(other);
}

/** Returns the files that hold the cases which a test runs in a guest. */
export function listGuestFiles(text: string): readonly string[] {
  return Array.from(
    text.matchAll(/describeInGuest\(\s*'([\w-]+)'/g),
    ([, name = '']) => `test/guest/${name}.ts`,
  );
}
