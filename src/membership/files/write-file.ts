import { rename, rm, writeFile } from 'node:fs/promises';

/** Readers see the old file or the new one, whole, also after a power cut. */
export async function writeFileAtomically(file: string, content: string, mode: number): Promise<void> {
  const draft = `${file}.new`;
  await rm(draft, { force: true });
  await writeFile(draft, content, { mode, flag: 'wx', flush: true });
  await rename(draft, file);
}
