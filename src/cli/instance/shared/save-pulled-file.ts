import { randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { lstat, open, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { UsageError } from '../../../base/usage-error.ts';
import { removeOnSignal } from '../../shared/remove-on-signal.ts';

const ownOutput = /^\/dev\/(?:stdout|stderr|fd\/\d+)$/;

/** Replaces an existing file only with a complete one. Devices and pipes are written to, not replaced. */
export async function savePulledFile(content: Readable, target: string, mode: number): Promise<void> {
  const found = await lstat(target).catch(() => undefined);
  // The symlink may be from a tree that was pulled earlier, so an instance may have chosen its target.
  if (found?.isSymbolicLink() === true && !ownOutput.test(target)) {
    content.destroy();
    throw new UsageError(`${target} is a symbolic link; remove it, or name its target`);
  }
  if (found?.isFile() === false) return pipeline(content, createWriteStream(target));
  const draft = path.join(path.dirname(target), `muster-${randomBytes(4).toString('hex')}.part`);
  using _draft = removeOnSignal(draft);
  try {
    const file = await open(draft, 'wx', mode & 0o777);
    await pipeline(content, file.createWriteStream());
    await rename(draft, target);
  } catch (cause) {
    content.destroy();
    await rm(draft, { force: true });
    throw new Error(`${target} was not written`, { cause });
  }
}
