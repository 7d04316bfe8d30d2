import { imageRemotes } from '../../src/api/generated/resources.ts';
import type { RemoteImageList } from '../../src/api/image/remote-images.ts';
import { parseRemoteImageRef } from '../../src/api/image/remote-image-ref.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { asked } from './asked.ts';
import { listNames } from './objects.ts';

/** Suggests remotes first. A remote is contacted only after the user has typed its name. */
export function suggestRemoteImages({ image }: { readonly image: string }): readonly string[] {
  const remotes = listNames(imageRemotes);
  const { remote = '' } = parseRemoteImageRef(image) ?? {};
  if (!remotes.includes(remote)) return remotes.map((name) => `${name}:`);
  const { items = [] } =
    asked<RemoteImageList>(`${resourcePath(imageRemotes, { name: remote })}/images`, 300_000).value ?? {};
  return [...new Set(items.flatMap(({ aliases }) => aliases.map((alias) => `${remote}:${alias}`)))].filter(
    (word) => word.startsWith(image),
  );
}
