import path from 'node:path';

import { root } from '../root.ts';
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

/** Whether a word of the command line selects the run: one of its files or their directories, with or without `test/`. */
export function isNamed({ files }: Run, word: string): boolean {
  const given = path.relative(root, path.resolve(root, word)).replace(/^(?:test\/)?/, 'test/');
  return files.some((file) => file === given || file.startsWith(`${given}/`));
}

function nameRun({ name, hasFilesApart = false, hasDirectoriesApart = false }: Level, file: string): string {
  const parts = file.split('/').slice(1);
  if (hasFilesApart) return parts.join('/');
  return hasDirectoriesApart ? parts.slice(0, 2).join('/') : name;
}
