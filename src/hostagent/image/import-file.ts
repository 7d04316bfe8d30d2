import { constants } from 'node:fs';
import { lstat, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { openWithoutLinks } from '../../base/open-without-links.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { HostError, hostErrorFrom } from '../exec/host-error.ts';
import { isSharedFile } from './shared-import-files.ts';

export interface ImportFile {
  readonly namespace: string;
  readonly file: string;
}

// The file is opened as root for a user who may not read the host's files, so symlinks are not followed. O_NONBLOCK keeps a
// named pipe from blocking the open.
const flags = constants.O_RDONLY | constants.O_NONBLOCK;

/** Opens a file in the namespace's own directory, or one that an earlier release shared with all namespaces. */
export async function openImportFile(
  directory: string,
  { namespace, file }: ImportFile,
  resolve?: (path: string) => Promise<string> | undefined,
): Promise<Readable> {
  for (const name of [namespace, file]) {
    if (name === '' || name === '.' || name === '..' || name.includes('/')) {
      throw new HostError('NotSupported', `importing ${file}: "${name}" is not a plain name`);
    }
  }
  const path = await locate(directory, { namespace, file });
  // The directory itself may be a symlink, from the administrator or from an instance that can write to its parent.
  const resolving = resolve?.(dirname(path)) ?? realpath(dirname(path));
  const handle = await resolving
    .then((parent) => openWithoutLinks(join(parent, file), flags))
    .catch((cause: unknown) => {
      if (systemCodeOf(cause) === 'ENOENT') {
        throw new HostError('NotFound', `importing ${path}: there is no such file; copy it there`, { cause });
      }
      if (systemCodeOf(cause) === 'ELOOP') {
        throw new HostError(
          'NotSupported',
          `importing ${path}: it is a symbolic link; copy the file itself there`,
          {
            cause,
          },
        );
      }
      throw hostErrorFrom(cause, `importing ${path}`);
    });
  if ((await handle.stat()).isFile()) return handle.createReadStream();
  await handle.close();
  throw new HostError('NotSupported', `importing ${path}: it is not a file`);
}

async function locate(directory: string, { namespace, file }: ImportFile): Promise<string> {
  const own = join(directory, namespace, file);
  const shared = join(directory, 'default', file);
  // Errors are ignored here. The fallback is the namespace's own path, and opening that reports them.
  const [ownEntry, sharedEntry] = await Promise.all(
    [own, shared].map((path) => lstat(path).catch(() => undefined)),
  );
  if (ownEntry !== undefined || sharedEntry === undefined) return own;
  return (await isSharedFile(directory, file, sharedEntry)) ? shared : own;
}
