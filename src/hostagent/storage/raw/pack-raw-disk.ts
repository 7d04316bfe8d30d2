import { pipeline, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createGzip } from 'node:zlib';
import { describeFile } from '../../../base/tar/entry.ts';
import { formatHeaders } from '../../../base/tar/format-headers.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { readCommand } from '../../exec/stream-command.ts';
import { blocksProgram } from '../../transfer/sync-blocks.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import type { Packing } from '../driver.ts';

/** Packs an idle device as a tar entry for a sparse `root.img`. The map precedes the data, so the device is read twice. */
export function packRawDisk(
  sessions: SessionRunner,
  device: string,
  packing: Packing,
  signal: AbortSignal,
): AsyncIterable<Buffer> {
  const run = (verb: string, input?: Readable): AsyncIterable<Buffer> =>
    readCommand(
      sessions,
      { program: blocksProgram, args: [verb, device], doing: `packing ${device}` },
      signal,
      input,
    );
  async function* read(): AsyncGenerator<Buffer> {
    const [size, ...lines] = (await text(run('map'))).trimEnd().split('\n');
    const extents = lines.map((line) => {
      const [at = 0, lengthBytes = 0] = line.split(' ').map(Number);
      return { at, lengthBytes };
    });
    // GNU tar warns about the time 0.
    yield formatHeaders({ ...describeFile(machineDiskFile, Number(size), []), mtime: '1' }, extents);
    yield* run('read', Readable.from([Buffer.from(lines.join('\n'))]));
  }
  if (packing !== 'gzip') return read();
  // An error on either side destroys the stream that is returned, so its reader gets it.
  return pipeline(read(), createGzip({ level: 1 }), () => undefined);
}
