import { readFile } from 'node:fs/promises';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from './host-error.ts';

/** Empty when there is no such file, or no such process any more. A file that cannot be read is not an empty one. */
export async function readText(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(systemCodeOf(error) ?? '')) return '';
    throw hostErrorFrom(error, `reading ${path}`);
  }
}
