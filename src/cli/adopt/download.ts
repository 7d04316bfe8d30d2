import type { FileHandle } from 'node:fs/promises';
import { openScratchFile, requireSpace } from '../import/scratch-file.ts';

const checkEveryBytes = 64 * 1024 ** 2;

/** Downloads into an unnamed file, which is deleted when it is closed. */
export async function download(chunks: AsyncIterable<Buffer>): Promise<FileHandle> {
  const file = await openScratchFile();
  try {
    let uncheckedBytes = checkEveryBytes;
    for await (const chunk of chunks) {
      if (uncheckedBytes >= checkEveryBytes) await requireSpace();
      uncheckedBytes = (uncheckedBytes % checkEveryBytes) + chunk.length;
      await file.appendFile(chunk);
    }
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}
