import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

import { fsyncDirectory } from './sync-to-disk.ts';

/**
 * Readers see either the complete old file or the complete new one. Once this returns, the new one survives a power
 * failure. Concurrent writers need different drafts.
 */
export async function replaceFile(
  file: string,
  content: string,
  mode = 0o600,
  draft = `${file}.new`,
): Promise<void> {
  await rm(draft, { force: true });
  await writeFile(draft, content, { mode, flag: 'wx', flush: true });
  await renameDurably(draft, file);
}

/** For a draft in the same directory, whose content has been synced. */
export async function renameDurably(draft: string, file: string): Promise<void> {
  await rename(draft, file);
  await fsyncDirectory(dirname(file));
}
