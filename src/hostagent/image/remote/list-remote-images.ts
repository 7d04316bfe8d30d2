import type { ImageRemote } from '../../../api/generated/image-remote.ts';
import { HostError } from '../../exec/host-error.ts';
import { createCachedJson } from './cached-json.ts';
import { directoryUrl, isUnderBaseUrl, type HttpClientDeps } from './open-url.ts';
import { findProductPaths, readProducts, type ImageType, type RemoteImage } from './simplestreams.ts';

const maxLists = 32;

const readIndex = createCachedJson(findProductPaths);
const readList = createCachedJson((products) => ({
  container: readProducts(products, 'container'),
  'virtual-machine': readProducts(products, 'virtual-machine'),
}));

/** Lists a remote's images for one instance type. Unless `web.isFresh` is set, the result may be a minute old. */
export async function listRemoteImages(
  web: HttpClientDeps & { readonly isFresh?: boolean },
  remote: ImageRemote,
  signal: AbortSignal,
  type: ImageType = 'container',
): Promise<readonly RemoteImage[]> {
  if (remote.spec.protocol === 'oci')
    throw new HostError(
      'NotSupported',
      'a registry does not list its images; name one, such as nginx:latest',
    );
  const request = (path: string) => ({
    url: resolveRemoteFilePath(remote, path),
    isFresh: web.isFresh ?? false,
    signal,
  });
  const paths = await readIndex(web, request('streams/v1/index.json'));
  if (paths.length > maxLists)
    throw new HostError(
      'NotSupported',
      `reading remote ${remote.metadata.name}: its index has more than ${maxLists} lists of images`,
    );
  const lists = [];
  for (const path of paths) lists.push((await readList(web, request(path)))[type]);
  return lists.flat();
}

/**
 * Resolves a path from a remote's list. It must be below the remote's URL, so that a list cannot direct requests elsewhere.
 */
export function resolveRemoteFilePath({ metadata, spec }: ImageRemote, path: string): string {
  const url = URL.parse(path, directoryUrl(spec.url).href);
  if (url !== null && isUnderBaseUrl(url, spec.url)) return url.href;
  throw new HostError('NotSupported', `reading remote ${metadata.name}: "${path}" is not below ${spec.url}`);
}
