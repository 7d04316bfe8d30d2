import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { ignoreCodes } from '../base/system-code-of.ts';

declare const WebAssembly: { Memory: new (pages: { initial: number }) => { readonly buffer: ArrayBuffer } };

const { O_DIRECT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
const idleBuffers: Uint8Array[] = [];

/**
 * Returns the SHA-256 of the file as the disk or file server has it, bypassing the page cache. Undefined if the file
 * system has no direct I/O.
 */
export async function hashUncached(path: string, signal: AbortSignal): Promise<string | undefined> {
  // Direct I/O needs aligned memory, which only WebAssembly guarantees. 16 WebAssembly pages are 1 MiB.
  const buffer = idleBuffers.pop() ?? new Uint8Array(new WebAssembly.Memory({ initial: 16 }).buffer);
  const read = async (): Promise<string> => {
    await using file = await open(path, O_RDONLY | O_DIRECT | O_NOFOLLOW | O_NONBLOCK);
    const hash = createHash('sha256');
    // A read after the end would be unaligned.
    for (let { size } = await file.stat(); size > 0;) {
      signal.throwIfAborted();
      const { bytesRead } = await file.read(buffer);
      hash.update(buffer.subarray(0, bytesRead));
      size = bytesRead === 0 ? 0 : size - bytesRead;
    }
    return hash.digest('hex');
  };
  return read()
    .catch(ignoreCodes('EINVAL'))
    .finally(() => idleBuffers.push(buffer));
}
