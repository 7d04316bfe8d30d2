import type { IncomingMessage } from 'node:http';
import { LxdError } from '../../reply.ts';

export interface Upload {
  readonly content: AsyncIterable<Buffer>;
  /** For a split image, the size of the first file. */
  readonly metadataBytes?: number | undefined;
  readonly type?: 'virtual-machine';
}

const maxMetadataBytes = 16 * 1_024 * 1_024;
const maxHeaderBytes = 8_192;

/** Reads a unified image, or the two files of a split one from `multipart/form-data`. Only the metadata is held in memory. */
export async function readUpload(message: Pick<IncomingMessage, 'headers' | 'iterator'>): Promise<Upload> {
  const body: AsyncIterable<Buffer> = message.iterator({ destroyOnReturn: false });
  const boundary = /^multipart\/form-data;.*boundary="?([^";]{1,70})/.exec(
    message.headers['content-type'] ?? '',
  )?.[1];
  if (boundary === undefined) return { content: body };
  const readUntil = createScanner(body);
  const delimiter = `\r\n--${boundary}`;
  const collect = async (end: string, maxBytes: number): Promise<Buffer> => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of readUntil(end)) {
      bytes += chunk.length;
      if (bytes > maxBytes)
        throw new LxdError(413, `Invalid multipart image: a part exceeds ${maxBytes} bytes`);
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  };
  const readPartName = async (): Promise<string | undefined> =>
    /[; ]name="?([\w.]+)/.exec((await collect('\r\n\r\n', maxHeaderBytes)).toString())?.[1];
  await collect(`--${boundary}`, maxHeaderBytes);
  if ((await readPartName()) !== 'metadata') throw new LxdError(400, 'Invalid multipart image');
  const metadata = await collect(delimiter, maxMetadataBytes);
  const name = await readPartName();
  if (name !== 'rootfs' && name !== 'rootfs.img') throw new LxdError(400, 'Invalid multipart image');
  async function* readBoth(): AsyncGenerator<Buffer> {
    yield metadata;
    yield* readUntil(delimiter);
  }
  const type = name === 'rootfs.img' && ({ type: 'virtual-machine' } as const);
  return { content: readBoth(), metadataBytes: metadata.length, ...type };
}

/** Returns a function that yields the bytes before the next occurrence of a text, and skips that text. */
function createScanner(body: AsyncIterable<Buffer>): (end: string) => AsyncGenerator<Buffer> {
  const chunks = body[Symbol.asyncIterator]();
  let rest: Buffer = Buffer.alloc(0);
  return async function* (end) {
    for (;;) {
      const index = rest.indexOf(end);
      // The text may begin at the end of this chunk.
      const head = rest.subarray(0, index < 0 ? Math.max(0, rest.length - end.length) : index);
      rest = rest.subarray(index < 0 ? head.length : index + end.length);
      if (head.length > 0) yield head;
      if (index >= 0) return;
      const next = await chunks.next();
      if (next.done === true) throw new LxdError(400, 'Invalid multipart image: the request ends too early');
      rest = Buffer.concat([rest, next.value]);
    }
  };
}
