import { open } from 'node:fs/promises';
import { resolve } from 'node:path';
import { UsageError } from '../../base/usage-error.ts';
import { streamProgramOutput } from './stream-program-output.ts';
import { readRange } from '../../base/nameless-file.ts';
import { createByteReader, type ByteReader } from '../../base/tar/byte-reader.ts';
import { isTarHeader } from '../../base/tar/header.ts';
import type { ProgressAmount } from '../../api/byte-progress.ts';

/** A local file, decompressed. */
export interface InputContent extends AsyncDisposable {
  readonly compression: string | undefined;
  /** The size of the content. Undefined if the file is compressed. */
  readonly sizeBytes: number | undefined;
  readonly reader: ByteReader;
}

export interface InputSource {
  readonly file: string;
  readonly signal: AbortSignal;
  /** Receives the read progress. */
  readonly report?: (how: string, bytes?: ProgressAmount) => void;
}

const xz = ['xz', '-dc', '--memlimit=1GiB'];
const compressions = [
  { name: 'gzip', magic: /^1f8b08/, packageName: 'gzip', words: ['gzip', '-dc'] },
  { name: 'bzip2', magic: /^425a68/, packageName: 'bzip2', words: ['bzip2', '-dc'] },
  { name: 'xz', magic: /^fd377a585a00/, packageName: 'xz-utils', words: xz },
  { name: 'lzma', magic: /^5d0000/, packageName: 'xz-utils', words: [...xz, '--format=lzma'] },
  { name: 'zstd', magic: /^28b52ffd|^5.2a4d18/, packageName: 'zstd', words: ['zstd', '-dcq'] },
  { name: 'lz4', magic: /^04224d18/, packageName: 'lz4', words: ['lz4', '-dcq'] },
  { name: 'lzo', magic: /^894c5a4f00/, packageName: 'lzop', words: ['lzop', '-dc'] },
  {
    name: 'squashfs',
    magic: /^68737173/,
    packageName: 'squashfs-tools-ng',
    words: ['sqfs2tar', '--no-skip'],
  },
] as const;

export async function openContent({ file, signal, report }: InputSource): Promise<InputContent> {
  const { handle, sizeBytes, start } = await openFile(file);
  const hex = start.toString('hex', 0, 8);
  const compression = isTarHeader(start) ? undefined : compressions.find(({ magic }) => magic.test(hex));
  async function* count(chunks: AsyncIterable<Buffer>, say: (bytes: number) => string, total?: number) {
    let doneBytes = 0;
    for await (const chunk of chunks) {
      signal.throwIfAborted();
      doneBytes += chunk.length;
      report?.(say(doneBytes), { done: doneBytes, total });
      yield chunk;
    }
  }
  const read = (): AsyncGenerator<Buffer> => {
    const whole = readRange(handle, { start: 0, end: sizeBytes });
    const input = count(whole, (bytes) => `${Math.floor((100 * bytes) / sizeBytes)} %`, sizeBytes);
    if (compression === undefined) return input;
    if (compression.name !== 'squashfs') return streamProgramOutput({ ...compression, input }, signal);
    // The tool needs to seek, so it opens the file itself.
    const output = streamProgramOutput(
      { ...compression, words: [...compression.words, resolve(file)] },
      signal,
    );
    return count(output, (bytes) => `${Math.floor(bytes / 1024 ** 2)} MiB`);
  };
  const chunks = read();
  return {
    compression: compression?.name,
    sizeBytes: compression === undefined ? sizeBytes : undefined,
    reader: createByteReader(chunks),
    async [Symbol.asyncDispose]() {
      await chunks.return(undefined);
      await handle.close();
    },
  };
}

async function openFile(file: string) {
  let handle;
  try {
    handle = await open(file);
    const found = await handle.stat();
    if (!found.isFile()) throw new Error('it is not a regular file');
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(512), { position: 0 });
    return { handle, sizeBytes: found.size, start: buffer.subarray(0, bytesRead) };
  } catch (cause) {
    await handle?.close();
    throw new UsageError(`cannot read ${file}`, { cause });
  }
}
