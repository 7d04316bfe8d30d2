import { imageType } from '../../api/defaults.ts';
import type { Image } from '../../api/generated/image.ts';
import type { StoredImage } from './image-store.ts';

/** Returns a message if the content is for another instance type than the Image. A bare tarball can be either, and passes. */
export function findInstanceTypeMismatch(image: Image, { file, type }: StoredImage): string | undefined {
  const found = file.compression === 'disk' ? 'virtual-machine' : type;
  // The manifest of a published image has never needed a type.
  if (image.spec.source.snapshot !== undefined) return undefined;
  if (found === undefined || found === imageType(image)) return undefined;
  return `it is for a ${found}; import it ${found === 'container' ? 'without' : 'with'} --vm (spec.type: ${found})`;
}
