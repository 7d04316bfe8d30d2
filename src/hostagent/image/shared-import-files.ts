import type { Stats } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.ts';
import { ignoreCodes } from '../../base/system-code-of.ts';

/**
 * A file that lists the import files which every namespace could use before each namespace had its own directory. They
 * are in `import/default` now, and stay shared until they are replaced. Each line has a file's size, modification time
 * and name.
 */
const listName = '.shared';

export async function recordSharedFiles(directory: string, files: ReadonlyMap<string, Stats>): Promise<void> {
  const lines = [...files].map(([name, stats]) => `${identify(name, stats)}\n`);
  await replaceFile(join(directory, listName), lines.join(''), 0o600);
}

export async function isSharedFile(directory: string, name: string, stats: Stats): Promise<boolean> {
  const list = await readFile(join(directory, listName), 'utf8').catch(ignoreCodes('ENOENT'));
  return list?.split('\n').includes(identify(name, stats)) ?? false;
}

export function isSharedList(name: string): boolean {
  return name === listName || name === `${listName}.new`;
}

function identify(name: string, { mtimeMs, size }: Stats): string {
  return `${size} ${Math.floor(mtimeMs / 1000)} ${JSON.stringify(name)}`;
}
