import { readdir } from 'node:fs/promises';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from './host-error.ts';

/** The names in a directory; none when it is not there. One that cannot be read is not an empty one. */
export async function listDirectory(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return [];
    throw hostErrorFrom(error, `listing ${directory}`);
  }
}
