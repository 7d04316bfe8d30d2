import { stat } from 'node:fs/promises';
import { join } from 'node:path';

const programDirectories = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin'];

/** Returns undefined if the program is not installed. */
export async function findProgram(name: string): Promise<{ path: string; changedMs: number } | undefined> {
  for (const path of programDirectories.map((directory) => join(directory, name))) {
    const found = await stat(path).catch(() => undefined);
    if (found !== undefined) return { path, changedMs: found.mtimeMs };
  }
  return undefined;
}
