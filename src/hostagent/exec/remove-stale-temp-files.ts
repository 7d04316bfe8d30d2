import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

const draftSuffix = '.new';

/** Removes the temporary files of writes that were interrupted. No write below the directory may be in progress. */
export async function removeStaleTempFiles(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() && [draftSuffix, '~'].some((end) => entry.name.endsWith(end)))
      await rm(join(entry.parentPath, entry.name));
  }
}
