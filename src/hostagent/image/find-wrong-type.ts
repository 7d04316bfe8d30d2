import { imageType } from '../../api/defaults.ts';
import type { Image } from '../../api/generated/image.ts';
import type { StoredImage } from './image-store.ts';

/** Why no instance could start from the Image with this content. A bare tarball may hold either type, and passes. */
export function findWrongType(image: Image, { file, type }: StoredImage): string | undefined {
  const found = file.compression === 'disk' ? 'virtual-machine' : type;
  if (found === undefined || found === imageType(image)) return undefined;
  return `it is for a ${found}; import it ${found === 'container' ? 'without' : 'with'} --vm (spec.type: ${found})`;
}
