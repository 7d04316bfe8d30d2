import { mkdir, stat } from 'node:fs/promises';
import path from 'node:path';

/**
 * Creates a user-supplied directory and its parents. Node's `recursive` option loops forever where the kernel allows no
 * directory to be created, as in /proc.
 */
export async function makeDirectory(directory: string, mode?: number): Promise<void> {
  const found = await stat(directory).catch(() => undefined); // mkdir below reports the cause
  if (found?.isDirectory() === true) return;
  await makeDirectory(path.dirname(directory), mode);
  await mkdir(directory, { mode });
}
