import { HostError } from '../../../exec/host-error.ts';

/**
 * The frames that the source of a live move sends in one stream. The return stream carries the unframed responses to `disk`.
 */
const kinds = ['layout', 'disk', 'memory', 'progress'] as const;

export interface Frame {
  readonly kind: (typeof kinds)[number];
  readonly bytes: Buffer;
}

const headerBytes = 4;

/** Encodes a frame. Its header has one byte for the kind and three for the length. */
export function formatFrame({ kind, bytes }: Frame): Buffer {
  const header = Buffer.alloc(headerBytes, kinds.indexOf(kind));
  header.writeUIntBE(bytes.length, 1, 3);
  return Buffer.concat([header, bytes]);
}

export async function* readFrames(chunks: AsyncIterable<Buffer>): AsyncGenerator<Frame, undefined> {
  let held = Buffer.alloc(0);
  for await (const chunk of chunks) {
    held = Buffer.concat([held, chunk]);
    while (held.length >= headerBytes && held.length >= headerBytes + held.readUIntBE(1, 3)) {
      const kind = kinds[held.readUInt8(0)];
      const end = headerBytes + held.readUIntBE(1, 3);
      if (kind === undefined)
        throw new HostError(
          'NotSupported',
          "receiving a live move: this release does not understand the source's data",
        );
      yield { kind, bytes: held.subarray(headerBytes, end) };
      held = held.subarray(end);
    }
  }
}
