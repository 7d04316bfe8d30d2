import { pipeline, Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import { batchChunks } from '../../../base/batch-chunks.ts';
import { tarEnd } from '../../../base/tar/header.ts';
import type { CommandRunner } from '../../exec/command.ts';
import type { Compress, Compression } from '../compress.ts';
import type { ImageSource } from '../import-image.ts';
import { moveBelowRootfs } from './move-below-rootfs.ts';
import { packVmDisk } from './pack-vm-disk.ts';

export interface ImageParts {
  readonly description: string;
  /** A tarball with `metadata.yaml` and the templates. */
  readonly metadata: Buffer;
  readonly isMachine: boolean;
  /** Opens the volume's files as an uncompressed pax archive. */
  readonly packFiles: (signal: AbortSignal) => Promise<Readable>;
}

/** Joins the parts in one tarball, which is the form in which LXD publishes an image. The default is the fastest gzip. */
export type UnifyImage = (parts: ImageParts, compression: Compression) => ImageSource;

interface UnifyDeps {
  readonly commands: CommandRunner;
  readonly compress: Compress;
  /** The directory of the image store, for temporary files. */
  readonly directory: string;
}

export function createImageUnifier(deps: UnifyDeps): UnifyImage {
  return (parts, compression) => ({
    description: parts.description,
    async open(signal) {
      const files = await parts.packFiles(signal);
      const plain = Readable.from(batchChunks(join(deps, parts, files, signal)), { objectMode: false });
      if (compression === 'none') return plain;
      // An error on either side destroys the stream that is returned, so its reader gets it.
      if (compression === undefined) return pipeline(plain, createGzip({ level: 1 }), () => undefined);
      return Readable.from(deps.compress(compression, plain, signal), { objectMode: false });
    },
  });
}

async function* join(
  deps: UnifyDeps,
  { metadata, isMachine }: ImageParts,
  files: Readable,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const metadataEntries = metadata.subarray(0, -tarEnd.length);
  try {
    if (isMachine) yield metadataEntries;
    yield* isMachine ? packVmDisk(deps, files, signal) : moveBelowRootfs(files, metadataEntries);
  } finally {
    files.destroy();
  }
}
