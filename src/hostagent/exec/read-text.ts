import { readFile } from 'node:fs/promises';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from './host-error.ts';

/** Returns an empty string if the file, or its process in /proc, does not exist. Throws if the file cannot be read. */
export async function readText(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(systemCodeOf(error) ?? '')) return '';
    throw hostErrorFrom(error, `reading ${path}`);
  }
}
