import { rename, rm, writeFile } from 'node:fs/promises';

/** Readers see either the complete old file or the complete new one, even after a power failure. */
export async function writeFileAtomically(file: string, content: string, mode: number): Promise<void> {
  const draft = `${file}.new`;
  await rm(draft, { force: true });
  await writeFile(draft, content, { mode, flag: 'wx', flush: true });
  await rename(draft, file);
}
