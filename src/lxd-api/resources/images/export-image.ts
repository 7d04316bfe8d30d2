import { randomBytes } from 'node:crypto';
import { pipeline } from 'node:stream/promises';
import { images } from '../../../api/generated/resources.ts';
import { resourcePath } from '../../../api/resource.ts';
import { sendStreamingRequest } from '../../../runtime/send-streaming-request.ts';
import type { Call } from '../../call.ts';
import type { CatalogEntry } from './catalog.ts';

const extensions: readonly (readonly [magic: string, extension: string])[] = [
  ['1f8b', '.tar.gz'],
  ['fd377a58', '.tar.xz'],
  ['28b52ffd', '.tar.zst'],
  ['425a68', '.tar.bz2'],
  ['68737173', '.squashfs'],
  ['514649fb', '.qcow2'],
];

/** Sends the image as it was imported: one file, or its metadata and its root as `multipart/form-data`. */
export async function exportImage(
  { endpoint, response, signal }: Call,
  { fingerprint, primary: { metadata, spec, status } }: CatalogEntry,
): Promise<void> {
  const path = `${resourcePath(images, metadata)}/content?anyMember=true`;
  const content: AsyncIterable<Buffer> = await sendStreamingRequest(
    endpoint,
    { method: 'GET', path },
    signal,
  );
  const nameFile = (start: Buffer): string =>
    fingerprint +
    (extensions.find(([magic]) => start.toString('hex', 0, 4).startsWith(magic))?.[1] ?? '.tar');
  const metadataBytes = status?.metadataBytes;
  const boundary = randomBytes(30).toString('hex');
  const beginPart = (name: string, file: string): string =>
    `--${boundary}\r\nContent-Disposition: form-data; name="${name}"; filename="${file}"\r\n\r\n`;

  async function* unified(): AsyncGenerator<Buffer> {
    for await (const chunk of content) {
      if (!response.headersSent)
        response.writeHead(200, {
          'content-type': 'application/octet-stream',
          'content-disposition': `inline;filename=${nameFile(chunk)}`,
          'content-length': status?.sizeBytes,
        });
      yield chunk;
    }
  }

  async function* split(rootStart: number): AsyncGenerator<Buffer | string> {
    response.writeHead(200, { 'content-type': `multipart/form-data; boundary=${boundary}` });
    const rootName = spec.type === 'virtual-machine' ? 'rootfs.img' : 'rootfs';
    let offset = 0;
    for await (const chunk of content) {
      const head = chunk.subarray(0, Math.max(0, rootStart - offset));
      const tail = chunk.subarray(head.length);
      if (offset === 0) yield beginPart('metadata', `meta-${nameFile(head)}`);
      yield head;
      if (offset <= rootStart && tail.length > 0) yield `\r\n${beginPart(rootName, nameFile(tail))}`;
      yield tail;
      offset += chunk.length;
    }
    yield `\r\n--${boundary}--\r\n`;
  }

  await pipeline(metadataBytes === undefined ? unified() : split(metadataBytes), response, { signal });
}
