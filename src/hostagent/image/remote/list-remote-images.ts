import type { ImageRemote } from '../../../api/generated/image-remote.ts';
import { HostError } from '../../exec/host-error.ts';
import { downloadJson } from './download.ts';
import { folderUrl, isBelow, type Web } from './open-url.ts';
import { findProductPaths, readProducts, type ImageType, type RemoteImage } from './simplestreams.ts';

// The longest that are known have three. Each byte takes some of memory, for a moment.
const mostBytes = 16 * 1024 * 1024;
const mostLists = 10;

/** All images that a remote has for one type of instance, as its server says at this moment. */
export async function listRemoteImages(
  web: Web,
  remote: ImageRemote,
  signal: AbortSignal,
  type?: ImageType,
): Promise<readonly RemoteImage[]> {
  if (remote.spec.protocol === 'oci')
    throw new HostError(
      'NotSupported',
      'a registry does not list its images; name one, such as nginx:latest',
    );
  const read = (path: string): Promise<unknown> =>
    downloadJson(web, { url: findFile(remote, path), mostBytes }, signal);
  const images: RemoteImage[] = [];
  for (const path of findProductPaths(await read('streams/v1/index.json')).slice(0, mostLists)) {
    images.push(...readProducts(await read(path), type));
  }
  return images;
}

/** What a list names lies below the remote: it cannot have us ask anybody else. */
export function findFile({ metadata, spec }: ImageRemote, path: string): string {
  const url = URL.parse(path, folderUrl(spec.url).href);
  if (url !== null && isBelow(url, spec.url)) return url.href;
  throw new HostError('NotSupported', `reading remote ${metadata.name}: "${path}" is not below ${spec.url}`);
}
