import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Accepts a missing directory, an empty one, and a new clone. */
export async function requireEmptyDirectory(directory: string): Promise<void> {
  const entries = await readdir(directory).catch((cause: unknown) => {
    if (systemCodeOf(cause) === 'ENOENT') return [];
    throw new UsageError(`cannot export to ${directory}`, { cause });
  });
  if (entries.some((entry) => entry !== '.git'))
    throw new UsageError(`${directory} is not empty; name a new directory, or empty this one first`);
}

/** Writes to a hidden directory first, so that a failure leaves nothing that looks like a complete export. */
export async function writeDirectory(directory: string, files: ReadonlyMap<string, string>): Promise<void> {
  await mkdir(directory, { recursive: true });
  await requireEmptyDirectory(directory);
  const draft = await mkdtemp(path.join(directory, '.export-'));
  try {
    for (const [file, text] of files) {
      await mkdir(path.dirname(path.join(draft, file)), { recursive: true });
      await writeFile(path.join(draft, file), text, { flag: 'wx' });
    }
    for (const entry of await readdir(draft))
      await rename(path.join(draft, entry), path.join(directory, entry));
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}
