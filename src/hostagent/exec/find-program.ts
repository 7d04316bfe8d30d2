import { stat } from 'node:fs/promises';
import { join } from 'node:path';

const programFolders = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin'];

/** Undefined where it is not installed. */
export async function findProgram(name: string): Promise<{ path: string; changedMs: number } | undefined> {
  for (const path of programFolders.map((folder) => join(folder, name))) {
    const found = await stat(path).catch(() => undefined);
    if (found !== undefined) return { path, changedMs: found.mtimeMs };
  }
  return undefined;
}
