import { join } from 'node:path';
import { createRecordStore } from '../../shared/record-store.ts';
import type { ImageTemplate } from '../image-metadata.ts';
import type { ImageStore } from '../image-store.ts';

/** The templates of an image version, which disks still need after the image's content is deleted. */
export interface ImageTemplateStore {
  /** Returns undefined if this member does not know that version. */
  find(digest: string | undefined): Promise<readonly ImageTemplate[] | undefined>;
  /** Saves the templates of `digest` before its content is removed. Drops the saved templates of digests not in `used`. */
  keep(digest: string, used: ReadonlySet<string>): Promise<void>;
}

export function createImageTemplateStore(
  store: Pick<ImageStore, 'find'>,
  recordsDirectory: string,
): ImageTemplateStore {
  const kept = createRecordStore<readonly ImageTemplate[]>(join(recordsDirectory, 'templates'));
  return {
    async find(digest) {
      // A disk that was created empty has a placeholder instead of a digest.
      if (digest === undefined || !/^sha256:[0-9a-f]{64}$/.test(digest)) return undefined;
      const image = await store.find(digest);
      return image === undefined ? kept.get(digest) : (image.templates ?? []);
    },
    async keep(digest, used) {
      const image = used.has(digest) ? await store.find(digest) : undefined;
      if (image !== undefined) await kept.put(digest, image.templates ?? []);
      for (const known of await kept.list()) if (!used.has(known)) await kept.remove(known);
    },
  };
}
