import { readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const draftSuffix = '.new';

/** Replaces a file atomically: after a crash, it has either its old or its new content. */
export async function writeFileAtomic(
  path: string,
  text: string,
  mode = 0o600,
  draft = path + draftSuffix,
): Promise<void> {
  await writeFile(draft, text, { mode, flush: true });
  await rename(draft, path);
}

/** Removes the temporary files of writes that were interrupted. No write below the directory may be in progress. */
export async function removeDrafts(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() && [draftSuffix, '~'].some((end) => entry.name.endsWith(end)))
      await rm(join(entry.parentPath, entry.name));
  }
}
