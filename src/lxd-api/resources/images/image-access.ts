import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { Image } from '../../../api/generated/image.ts';
import { images } from '../../../api/generated/resources.ts';
import type { Call } from '../../call.ts';
import { diskTimeoutMs } from '../../instances/follow.ts';
import { listObjects } from '../../objects.ts';
import { LxdError } from '../../reply.ts';
import { waitUntil } from '../../../runtime/wait-for.ts';
import { createObject } from '../writes.ts';
import { aliasOf, buildCatalog, generateImageName, type CatalogEntry } from './catalog.ts';

export async function readCatalog(call: Call): Promise<readonly CatalogEntry[]> {
  return buildCatalog(await listObjects(call, images));
}

export async function getEntry(call: Call): Promise<CatalogEntry> {
  return findByPrefix(await readCatalog(call), call.param('fingerprint'));
}

export function findByPrefix(catalog: readonly CatalogEntry[], prefix: string): CatalogEntry {
  const [found, other] = catalog.filter(({ fingerprint }) => prefix !== '' && fingerprint.startsWith(prefix));
  if (other !== undefined) throw new LxdError(400, 'More than one image matches');
  if (found === undefined) throw new LxdError(404, 'Image not found');
  return found;
}

export function findAlias(
  catalog: readonly CatalogEntry[],
  alias: string,
): { readonly entry: CatalogEntry; readonly image: Image } | undefined {
  return catalog
    .flatMap((entry) => entry.images.map((image) => ({ entry, image })))
    .find(({ image }) => aliasOf(image) === alias);
}

export function createImage(call: Call, spec: Image['spec'], name = generateImageName()): Promise<Image> {
  return createObject(call, images, { name }, { spec });
}

/** Waits until instances can be created from the image. */
export function waitForImage(call: Call, image: Image, progress?: (text: string) => void): Promise<Image> {
  const check = ({ status }: Image): string | true => {
    const { reason, message = '' } = findCondition(status, 'Ready') ?? {};
    if (isTrue(status, 'Ready')) return true;
    if (isTrue(status, 'Stalled')) throw new LxdError(400, message);
    if (reason === 'NotImported') progress?.(message);
    return message;
  };
  return waitUntil(call, images, image, check, { stallMs: diskTimeoutMs });
}
