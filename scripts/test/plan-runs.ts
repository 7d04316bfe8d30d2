import type { Level } from './levels.ts';

/** Files of one level that one process of mocha runs. */
export interface Run {
  readonly name: string;
  readonly level: Level;
  readonly files: readonly string[];
}

/** `files` are paths from the root of the repository, such as `test/unit/a.test.ts`. */
export function planRuns(levels: readonly Level[], files: readonly string[]): readonly Run[] {
  return levels.flatMap((level) => {
    const own = files.filter((file) => file.startsWith(`test/${level.name}/`)).toSorted();
    const groups = Map.groupBy(own, (file) => nameRun(level, file));
    return Array.from(groups, ([name, group]) => ({ name, level, files: group }));
  });
}

/** Whether a word of the command line selects the run: its level, or one of its files with or without `test/`. */
export function isNamed({ level, files }: Run, word: string): boolean {
  return word === level.name || files.includes(word) || files.includes(`test/${word}`);
}

function nameRun({ name, hasFilesApart = false, hasDirectoriesApart = false }: Level, file: string): string {
  const parts = file.split('/').slice(1);
  if (hasFilesApart) return parts.join('/');
  return hasDirectoriesApart ? parts.slice(0, 2).join('/') : name;
}
