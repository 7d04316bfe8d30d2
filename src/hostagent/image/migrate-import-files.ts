import type { Stats } from 'node:fs';
import { lstat, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { ignoreCodes } from '../../base/system-code-of.ts';
import { listDirectory } from '../exec/list-directory.ts';
import { isSharedList, recordSharedFiles } from './shared-import-files.ts';

const namespace = 'default';
/** The temporary name for a file called "default", which has to make way for the directory with that name. */
const displacedName = '.default.migrating';

/**
 * Moves `import/FILE` to `import/default/FILE`. Directories belong to namespaces and links could point into one, so both
 * stay where they are.
 */
export async function migrateImportFiles(directory: string, logger: Logger): Promise<void> {
  const target = join(directory, namespace);
  if ((await findEntry(target))?.isFile() === true) await rename(target, join(directory, displacedName));
  const files = new Map<string, Stats>();
  for (const name of await listDirectory(directory)) {
    const entry = await findEntry(join(directory, name));
    if (entry?.isFile() === true && !isSharedList(name)) files.set(name, entry);
  }
  // No import/default means an upgrade from a release in which all namespaces could import these files. Record them, so that
  // they stay shared.
  if (files.size > 0 && (await findEntry(target)) === undefined)
    await recordSharedFiles(directory, files).catch((error: unknown) => {
      logger.warn({ cause: describeError(error) }, 'cannot share the files to import with other namespaces');
    });
  for (const name of files.keys()) {
    const file = join(directory, name);
    // A file that cannot be moved fails only its own import, so the member still starts.
    await moveInto(target, file, name === displacedName ? namespace : name).catch((error: unknown) => {
      logger.warn(
        { file, cause: describeError(error) },
        'cannot move a file to import/default; move it to import/NAMESPACE to import it',
      );
    });
  }
}

async function moveInto(directory: string, file: string, name: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if (!(await lstat(directory)).isDirectory()) throw new Error(`${directory} is a link`);
  const target = join(directory, name);
  if ((await findEntry(target)) !== undefined) throw new Error(`${target} already exists`);
  await rename(file, target);
}

function findEntry(path: string): Promise<Stats | undefined> {
  return lstat(path).catch(ignoreCodes('ENOENT'));
}
