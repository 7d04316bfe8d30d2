import { Readable } from 'node:stream';
import type { Image } from '../../../api/generated/image.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { streamCommandOutput } from '../../exec/stream-command.ts';
import type { InstanceDisks } from './instance-disks.ts';

type Compression = Image['spec']['source']['compression'];
type Packer = Pick<InstanceDisks, 'packSnapshot'>;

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

/** Wraps a packer so that it uses this compression. If none is requested, the storage driver's own fast gzip applies. */
export function withCompression(
  disks: Packer,
  compress: Compress | undefined,
  compression: Compression,
): Packer {
  if (compression === undefined) return disks;
  return {
    async packSnapshot(pool, snapshot, signal) {
      const plain = await disks.packSnapshot(pool, snapshot, signal, 'stable');
      return compression === 'none' || compress === undefined
        ? plain
        : Readable.from(compress(compression, plain, signal), { objectMode: false });
    },
  };
}
