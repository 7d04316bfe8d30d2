// The one way in which a command creates a file for its user. Another user may be able to write to the same directory.
import { randomBytes } from 'node:crypto';
import { lstat, open, realpath, rm, stat, writeFile, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { renameDurably } from '../../base/replace-file.ts';
import { fsyncDirectory } from '../../base/sync-to-disk.ts';
import { UsageError } from '../../base/usage-error.ts';
import { removeOnSignal } from './remove-on-signal.ts';

/** A new file beside its target. It is removed unless it was committed. */
export interface Draft extends AsyncDisposable {
  readonly handle: FileHandle;
  /** Replaces the target. A link there is replaced, not followed. */
  commit(): Promise<void>;
}

const privateMode = 0o600;

/**
 * Returns the target of a name that the user has typed: itself, or the file that it links to. Refuses anything else, because
 * the rename would replace a device or a pipe with a regular file. Call it before the work starts.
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

/** Returns the target of the typed name, or else of one that the command has chosen, which may not be a link. */
export async function chooseOutputFile(typed: string | undefined, chosen: string): Promise<string> {
  if (typed !== undefined) return resolveOutputFile(typed);
  if ((await lstat(chosen).catch(() => undefined))?.isSymbolicLink() === true)
    throw new UsageError(`${chosen} is a symbolic link; remove it, or specify a file name`);
  await resolveOutputFile(chosen);
  return chosen;
}

/** Creates the draft exclusively, under a name that cannot be guessed. */
export async function openDraft(target: string, mode = privateMode): Promise<Draft> {
  const path = join(dirname(target), `muster-${randomBytes(4).toString('hex')}.part`);
  await using stack = new AsyncDisposableStack();
  stack.use(removeOnSignal(path));
  const handle = await open(path, 'wx', mode).catch((cause: unknown) => {
    throw new Error(`cannot write ${target}`, { cause });
  });
  stack.defer(() => rm(path, { force: true }));
  stack.use(handle);
  const cleanUp = stack.move();
  return {
    handle,
    async commit() {
      await handle.sync();
      await handle.close();
      await renameDurably(path, target);
    },
    [Symbol.asyncDispose]: () => cleanUp.disposeAsync(),
  };
}

/** Creates a private file, and fails if the name exists, even as a link. */
export async function createOutputFile(target: string, content: string): Promise<void> {
  await writeFile(target, content, { flag: 'wx', mode: privateMode, flush: true });
  await fsyncDirectory(dirname(target));
}
