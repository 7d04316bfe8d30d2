import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

import { syncNames } from '../../base/sync-to-disk.ts';

/** Readers see either the complete old file or the complete new one. Once this returns, the new one survives a power failure. */
export async function writeFileAtomically(file: string, content: string, mode: number): Promise<void> {
  const draft = `${file}.new`;
  await rm(draft, { force: true });
  await writeFile(draft, content, { mode, flag: 'wx', flush: true });
  await rename(draft, file);
  await syncNames(dirname(file));
}
