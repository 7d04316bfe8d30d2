import { lstat, realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { UsageError } from '../../base/usage-error.ts';

/**
 * Returns the path to which the finished temporary file may be renamed: `target`, or the file that it links to. Refuses
 * anything else, because the rename would replace a device or a pipe with a regular file. Call it before the work starts.
 */
export async function resolveOutputFile(target: string): Promise<string> {
  if (target === '-') throw new UsageError('cannot write to standard output; specify a file name');
  const found = await stat(target).catch(() => undefined);
  if (found?.isFile() === true) return (await lstat(target)).isFile() ? target : realpath(target);
  if (found !== undefined) {
    const problem = found.isDirectory() ? 'is a directory' : 'is not a regular file';
    throw new UsageError(`${target} ${problem}; specify a file name`);
  }
  if ((await lstat(target).catch(() => undefined)) !== undefined)
    throw new UsageError(
      `${target} is a symbolic link that cannot be followed; remove it or specify another name`,
    );
  const parent = target.endsWith('/') ? target : dirname(target);
  if ((await stat(parent).catch(() => undefined))?.isDirectory() !== true)
    throw new UsageError(`cannot write ${target}: directory ${parent} not found`);
  return target;
}
