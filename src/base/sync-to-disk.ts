import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';

import { ignoreCodes } from './system-code-of.ts';

/** Makes the names in a directory survive a power failure, such as the result of a rename. */
export async function fsyncDirectory(directory: string): Promise<void> {
  // Some file systems cannot sync a directory, and a user may be allowed to write to one but not to open it.
  await sync(directory).catch(ignoreCodes('EINVAL', 'EACCES'));
}

/** Makes a directory and everything below it survive a power failure. */
export async function syncTree(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) await syncTree(join(directory, entry.name));
    else if (entry.isFile()) await sync(join(directory, entry.name));
  }
  await fsyncDirectory(directory);
}

async function sync(path: string): Promise<void> {
  await using handle = await open(path, 'r');
  await handle.sync();
}
