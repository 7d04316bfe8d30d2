import { constants, lstat, open, writeFile } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { makeOutputPrivate } from '../../../base/print-secret.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { openDraft } from '../../shared/output-file.ts';

const ownOutput = /^\/dev\/(?:stdout|stderr|fd\/\d+)$/;

/**
 * Replaces an existing file only with a complete one. Devices and pipes are written to, not replaced, and `-` is standard
 * output. A file that others may not read in the instance stays private.
 */
export async function savePulledFile(content: Readable, target: string, mode: number): Promise<void> {
  using _ = { [Symbol.dispose]: () => void content.destroy() };
  const isPrivate = (mode & 0o004) === 0;
  if (target === '-') {
    if (isPrivate) makeOutputPrivate();
    await pipeline(content, process.stdout, { end: false });
    return;
  }
  const found = await lstat(target).catch(() => undefined);
  const isOwnOutput = ownOutput.test(target);
  // The symlink may be from a tree that was pulled earlier, so an instance may have chosen its target.
  if (found?.isSymbolicLink() === true && !isOwnOutput)
    throw new UsageError(`${target} is a symbolic link; remove it, or name its target`);
  if (found?.isFile() === false) {
    const flags = constants.O_WRONLY | (isOwnOutput ? constants.O_TRUNC : constants.O_NOFOLLOW);
    await using special = await open(target, flags);
    if (isPrivate) makeOutputPrivate(special.fd);
    await writeFile(special, content);
    return;
  }
  try {
    await using draft = await openDraft(target, mode & 0o777);
    await writeFile(draft.handle, content);
    await draft.commit();
  } catch (cause) {
    throw new Error(`${target} was not written`, { cause });
  }
}
