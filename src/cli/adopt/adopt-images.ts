import type { FileHandle } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { images } from '../../api/generated/resources.ts';
import { sendImage } from '../image/send-image.ts';
import { readRange, type Range } from '../../base/nameless-file.ts';
import { download } from './download.ts';
import type { Adoption } from './open-adoption.ts';
import type { Plan } from './plan.ts';
import { nameTakenError } from './create-missing-shared-objects.ts';

// The size limit for an image's metadata, which is a description and a few templates.
const maxHeadBytes = 16 * 1024 * 1024;

export async function adoptImage(adoption: Adoption, planned: Plan['images'][number]): Promise<void> {
  const { api, clusterApi, signal } = adoption;
  const { object, old, original } = planned;
  const { name, namespace = '' } = object.metadata;
  const digest = `sha256:${original.fingerprint}`;
  const stored = await clusterApi.get(images, object.metadata, signal);
  if (stored !== undefined && stored.spec.digest !== digest) throw nameTakenError(planned);
  if (stored?.status?.digest !== undefined) return;
  // A killed run left this Image waiting for its content.
  if (stored !== undefined) await clusterApi.delete(images, object.metadata, {}, signal);
  const response = await api.open(
    `/images/${original.fingerprint}/export?project=${encodeURIComponent(old.project ?? '')}`,
    signal,
  );
  await using file = await download(response);
  const [, boundary] = /^multipart\/.*boundary=(\w+)/.exec(response.headers['content-type'] ?? '') ?? [];
  const parts = boundary === undefined ? [{ start: 0, end: Infinity }] : await findParts(file, boundary);
  async function* read(): AsyncGenerator<Buffer> {
    for (const range of parts) yield* readRange(file, range);
  }
  const [first, second] = parts;
  await sendImage({ ...adoption, namespace }, name, {
    digest,
    file: original.fingerprint,
    member: adoption.here?.member,
    ...(original.type === 'virtual-machine' && { type: 'virtual-machine' }),
    metadataBytes: first && second && first.end - first.start,
    open: () => Readable.from(read(), { objectMode: false }),
  });
  await clusterApi.mergePatch(images, object.metadata, { metadata: object.metadata }, {}, signal);
  console.error(`created Image ${name}`);
}

/** Returns the byte ranges of a split image's two files. The member verifies them by their digest. */
async function findParts(file: FileHandle, boundary: string): Promise<readonly Range[]> {
  const { size } = await file.stat();
  const { buffer } = await file.read(Buffer.alloc(Math.min(size, maxHeadBytes)), { position: 0 });
  const afterHeaders = (from: number): number => buffer.indexOf('\r\n\r\n', from) + 4;
  const between = buffer.indexOf(`\r\n--${boundary}\r\n`);
  if (between < 0) throw new Error('the exported split image has no root file system');
  return [
    { start: afterHeaders(0), end: between },
    { start: afterHeaders(between), end: size - `\r\n--${boundary}--\r\n`.length },
  ];
}
