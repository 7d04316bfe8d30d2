import { constants } from 'node:os';
import { getSystemErrorMessage } from 'node:util';
import type { FileOperation, InstanceDriver } from '../driver.ts';

/** The files of a container. Access has the rights of its root and no view of the host, so a symlink cannot lead outside. */
export interface ContainerDisk {
  has(path: string): Promise<boolean>;
  /** Returns undefined if the file does not exist, and stops reading once it has more than `maxBytes`. */
  read(path: string, maxBytes: number): Promise<Buffer | undefined>;
  /** Creates missing parent directories. Throws a DiskWriteError if the disk rejects the write. */
  write(path: string, text: string): Promise<void>;
}

export class DiskWriteError extends Error {}

/** The helper sends a file's attributes before its content. */
const maxHeaderBytes = 8_192;

export function openDisk(
  files: NonNullable<InstanceDriver['files']>,
  name: string,
  signal: AbortSignal,
): ContainerDisk {
  async function run(
    work: FileOperation,
    input: string,
    maxBytes: number,
  ): Promise<{ readonly errno: number; readonly output: Buffer }> {
    const enough = new AbortController();
    const session = await files(name, work, AbortSignal.any([signal, enough.signal]));
    session.ended.catch(() => undefined);
    // If the helper does not read its input, the exit code gives the reason.
    session.stdin.on('error', () => undefined).end(input);
    session.stderr.resume();
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of session.stdout as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      size += chunk.length;
      if (size <= maxHeaderBytes + maxBytes) continue;
      enough.abort();
      return { errno: 0, output: Buffer.concat(chunks) };
    }
    return { errno: await session.ended, output: Buffer.concat(chunks) };
  }

  async function read(path: string, maxBytes: number): Promise<Buffer | undefined> {
    const { errno, output } = await run({ action: 'get', path }, '', maxBytes);
    if (errno === constants.errno.ENOENT || errno === constants.errno.ENOTDIR) return undefined;
    return output.subarray(output.indexOf(0) + 1);
  }

  return {
    read,
    has: async (path) => (await read(path, 0)) !== undefined,
    async write(path, text) {
      const owner = { mode: 0o644, user: 0, group: 0 };
      const { errno } = await run({ action: 'put', path, owner, makesParents: true }, text, 0);
      if (errno !== 0) throw new DiskWriteError(getSystemErrorMessage(-errno));
    },
  };
}
