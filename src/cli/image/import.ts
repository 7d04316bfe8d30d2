import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import { imageTypeForVmFlag } from '../../api/image/remote-image-ref.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { waitForImage } from './fetch-image.ts';
import { isUnifiedImage } from './is-unified-image.ts';
import { sendImage } from './send-image.ts';
import { UsageError } from '../../base/usage-error.ts';

interface ImportFlags {
  readonly alias?: string;
  readonly vm?: boolean;
}

/** Imports a unified tarball from a local file or a URL, or the two files of a split image. */
export async function importOneImage(
  connection: ClusterConnection,
  file: string,
  rootfs: string | undefined,
  { alias, vm }: ImportFlags,
): Promise<void> {
  const name = alias ?? imageNameFromPath(file);
  if (/^https?:\/\//.test(file)) {
    const spec = { source: { url: file }, ...imageTypeForVmFlag({ vm }) };
    await waitForImage(connection, await createObject(connection, images, name, { spec }));
  } else await sendFiles(connection, name, await chooseFiles(file, rootfs), imageTypeForVmFlag({ vm }));
  console.error(`image "${name}" imported`);
}

/** Up to 0.5.0, a published image was exported as FILE.meta and FILE. Scripts still name both, and may have kept an old FILE.meta. */
async function chooseFiles(file: string, rootfs: string | undefined): Promise<readonly string[]> {
  if (rootfs === undefined) return [file];
  if (file !== `${rootfs}.meta` || !(await isUnifiedImage(rootfs))) return [file, rootfs];
  console.error(`${rootfs} contains its own metadata, so ${file} is not used`);
  return [rootfs];
}

async function sendFiles(
  connection: ClusterConnection,
  name: string,
  files: readonly string[],
  { type }: Pick<Image['spec'], 'type'>,
): Promise<void> {
  const [first = '', second] = files;
  const digest = `sha256:${await hash(files)}`;
  const metadataBytes = second === undefined ? undefined : (await stat(first)).size;
  const file = path.basename(first).replaceAll(/[^A-Za-z0-9._+-]|^[._+-]+/g, '') || 'image';
  const open = (): Readable => Readable.from(readAll(files), { objectMode: false });
  await sendImage(connection, name, { digest, metadataBytes, open, file, type }).catch((cause: unknown) => {
    throw new Error(`importing ${files.join(' and ')}`, { cause });
  });
}

async function* readAll(files: readonly string[]): AsyncGenerator<Buffer> {
  for (const file of files) yield* createReadStream(file) as AsyncIterable<Buffer>;
}

async function hash(files: readonly string[]): Promise<string> {
  const sum = createHash('sha256');
  try {
    for await (const chunk of readAll(files)) sum.update(chunk);
  } catch (error) {
    throw new UsageError(`cannot read ${files.join(' and ')}`, { cause: error });
  }
  return sum.digest('hex');
}

/** `debian-13` for `/tmp/Debian 13.tar.xz`. */
export function imageNameFromPath(file: string): string {
  const stem = path.posix
    .basename(file)
    .toLowerCase()
    .replace(/\.(tar|squashfs)(\.\w+)?$|\.(tgz|qcow2|img|raw)$/, '');
  return stem.replaceAll(/[^a-z0-9]+/g, '-').replaceAll(/^-|-$/g, '') || 'image';
}
