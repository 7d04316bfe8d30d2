import type { Readable } from 'node:stream';
import type { Image } from '../../api/generated/image.ts';
import type { SessionRunner } from '../exec/session.ts';
import { streamCommandOutput } from '../exec/stream-command.ts';

export type Compression = Image['spec']['source']['compression'];

export type Compress = (
  program: Exclude<Compression, 'none' | undefined>,
  input: Readable,
  signal: AbortSignal,
) => AsyncIterable<Buffer>;

export function createCompressor(sessions: SessionRunner): Compress {
  return async function* (program, input, signal) {
    const failed = new AbortController();
    // Abort if the input fails, because the compressor would otherwise wait forever for the rest.
    input.on('error', (error) => failed.abort(error));
    const args = ['--stdout', ...(program === 'gzip' ? ['--no-name', '--rsyncable'] : [])];
    const command = { program, args, doing: `compressing an image with ${program}` };
    try {
      yield* streamCommandOutput(sessions, command, AbortSignal.any([signal, failed.signal]), input);
      failed.signal.throwIfAborted();
    } finally {
      input.destroy();
    }
  };
}
