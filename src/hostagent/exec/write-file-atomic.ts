import { readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const draftSuffix = '.new';

/** The file has its old or its new content, whole, whatever happens in between. */
export async function writeFileAtomic(
  path: string,
  text: string,
  mode = 0o600,
  draft = path + draftSuffix,
): Promise<void> {
  await writeFile(draft, text, { mode, flush: true });
  await rename(draft, path);
}

/** Removes what a process left that was killed while it wrote. Nobody may be writing below the directory. */
export async function removeDrafts(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() && [draftSuffix, '~'].some((end) => entry.name.endsWith(end)))
      await rm(join(entry.parentPath, entry.name));
  }
}
