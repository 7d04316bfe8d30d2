import { readdir } from 'node:fs/promises';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from './host-error.ts';

/** Returns the names in a directory, or none if it does not exist. Throws if it cannot be read. */
export async function listDirectory(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return [];
    throw hostErrorFrom(error, `listing ${directory}`);
  }
}
