import { mkdir, stat } from 'node:fs/promises';
import path from 'node:path';

/**
 * Makes a directory that a person has named, with those above it. Node's own way to do so, `recursive`, never ends where the
 * kernel lets nobody make one, as in /proc.
 */
export async function makeDirectory(directory: string, mode?: number): Promise<void> {
  const found = await stat(directory).catch(() => undefined); // mkdir says what is wrong
  if (found?.isDirectory() === true) return;
  await makeDirectory(path.dirname(directory), mode);
  await mkdir(directory, { mode });
}
