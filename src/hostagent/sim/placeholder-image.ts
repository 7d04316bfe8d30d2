import { machine } from 'node:os';
import { Readable } from 'node:stream';
import { imageType } from '../../api/defaults.ts';
import type { Image } from '../../api/generated/image.ts';
import { formatImageSource } from '../../api/image/image-source.ts';
import { packTexts } from '../../base/tar/plain-files.ts';
import type { ImageSource } from '../image/import-image.ts';

/** Returns an empty image of the right type. Its digest depends on the source, so that a changed source counts as a new image. */
export function openPlaceholderImage(image: Image): ImageSource {
  const description = `a simulated placeholder for ${formatImageSource(image)}`;
  const metadata = { architecture: machine(), creation_date: 0, properties: { description } };
  const files = new Map([
    ['metadata.yaml', JSON.stringify(metadata)],
    [imageType(image) === 'container' ? 'rootfs/placeholder' : 'rootfs.img', ''],
  ]);
  return {
    description,
    open: () => Promise.resolve(Readable.from([packTexts(files, 0)], { objectMode: false })),
  };
}
