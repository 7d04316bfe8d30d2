import { constants } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { basename, dirname } from 'node:path';

/**
 * Linux's flag that opens a file only as a path reference, without side effects on a device or a pipe. Node has no
 * constant for it.
 */
export const O_PATH = 0o10000000;

/** Returns a path that stays within this open directory, even if that is renamed or replaced meanwhile. */
export function pathInOpenDirectory({ fd }: FileHandle, name: string): string {
  return `/proc/self/fd/${fd}/${name}`;
}

/** Opens an absolute path one component at a time, because O_NOFOLLOW applies only to the last one. */
export async function openWithoutLinks(path: string, flags: number): Promise<FileHandle> {
  if (dirname(path) === path) return open(path, flags);
  await using parent = await openWithoutLinks(dirname(path), O_PATH | constants.O_DIRECTORY);
  const inParent = pathInOpenDirectory(parent, basename(path));
  return await open(inParent, flags | constants.O_NOFOLLOW).catch((error: unknown) => {
    if (error instanceof Error) error.message = error.message.replace(inParent, () => path);
    throw error;
  });
}
