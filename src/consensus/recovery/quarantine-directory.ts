import { readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { systemCodeOf } from '../../base/system-code-of.ts';

const keptCount = 3;

/**
 * Renames a directory to a timestamped name and returns that, or undefined if it does not exist. Keeps only the newest few,
 * so that a repeatedly failing disk does not fill up with damaged copies.
 */
export async function quarantineDirectory(directory: string, nowMs: number): Promise<string | undefined> {
  const parent = dirname(directory);
  const prefix = `${basename(directory)}.set-aside-`;
  const target = join(parent, prefix + new Date(nowMs).toISOString().replaceAll(':', '-'));
  try {
    await rename(directory, target);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
  const earlier = (await readdir(parent)).filter((name) => name.startsWith(prefix)).toSorted();
  for (const name of earlier.slice(0, -keptCount)) await rm(join(parent, name), { recursive: true });
  return target;
}
