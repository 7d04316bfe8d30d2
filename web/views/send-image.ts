import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';

import type { Image } from '../../src/api/generated/image.ts';
import { images } from '../../src/api/generated/resources.ts';
import { importingMemberOf } from '../../src/api/image/image-source.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { upload, withQuery } from '../api/request.ts';
import { waitFor } from '../api/read.ts';
import { toDelete } from '../model/writes.ts';
import { commit, create } from '../objects/commit.tsx';

type ShowProgress = (text: string) => void;

interface Content {
  readonly blob: Blob;
  /** For a split image, the size of the first file. */
  readonly metadataBytes?: number | undefined;
}

const pieceBytes = 4 * 2 ** 20;

/** Hashes in chunks, because the browser's own digest function needs the whole input in memory. */
async function digestOf(blob: Blob, showProgress: ShowProgress): Promise<string> {
  const hash = sha256.create();
  for (let at = 0; at < blob.size; at += pieceBytes) {
    showProgress(`Computing checksum: ${Math.floor((100 * at) / blob.size)} %`);
    hash.update(new Uint8Array(await blob.slice(at, at + pieceBytes).arrayBuffer()));
  }
  return `sha256:${bytesToHex(hash.digest())}`;
}

/** Resolves when its member has the content. */
export async function sendImage(
  metadata: Image['metadata'],
  spec: Omit<Image['spec'], 'source'>,
  { blob, metadataBytes }: Content,
  showProgress: ShowProgress,
): Promise<Image> {
  const digest = await digestOf(blob, showProgress);
  const image = await create(images, {
    metadata,
    spec: { ...spec, source: { file: 'upload' }, digest },
  });
  try {
    await waitFor(images, image, importingMemberOf);
    const address = withQuery(`${resourcePath(images, metadata)}/content`, {
      metadataBytes: metadataBytes?.toString(),
    });
    await upload(address, blob, (share) => showProgress(`Uploading: ${Math.floor(100 * share)} %`));
    return image;
  } catch (error) {
    // Delete the Image, because nothing else would upload the missing content.
    await commit(toDelete(images, image), { verb: 'Delete' }).catch(() => undefined); // the first error is more useful
    throw error;
  }
}
