import { createReadStream } from 'node:fs';
import { getSystemErrorMessage } from 'node:util';
import { decodeText } from './decode-text.ts';
import { DocumentError } from './document-error.ts';
import { describeOversize, maxFileBytes } from './limits.ts';

export const standardInput = 'standard input';

/** Also reads pipes and devices. Throws a `DocumentError` if the file is unreadable, too large or not Unicode. */
export async function readTextFile(file: string): Promise<string> {
  return decodeText(await readBytes(createReadStream(file), file), file);
}

export async function readStandardInput(): Promise<string> {
  return decodeText(await readBytes(process.stdin, standardInput), standardInput);
}

/** Stops reading at the size limit. */
export async function readBytes(stream: AsyncIterable<Buffer>, file: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of stream) {
      size += chunk.length;
      if (size > maxFileBytes) break;
      chunks.push(chunk);
    }
  } catch (error) {
    const { errno } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    throw new DocumentError({ file }, `cannot read it: ${getSystemErrorMessage(errno)}`);
  }
  if (size > maxFileBytes) throw new DocumentError({ file }, describeOversize());
  return Buffer.concat(chunks);
}
