import { isTrue } from '../../../api/conditions.ts';
import type { Image } from '../../../api/generated/image.ts';
import { images, instances } from '../../../api/generated/resources.ts';
import { membersWithImage } from '../../../api/image/image-source.ts';
import { mapName } from '../../../lxd/map-name.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import type { Call, Route } from '../../call.ts';
import { pathOf, replyWithList } from '../../collection.ts';
import { changeObject, listObjects } from '../../objects.ts';
import { createdResponse, LxdError, syncResponse } from '../../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from '../requests.ts';
import { createObject, deleteAfterFailure, deleteObject } from '../writes.ts';
import {
  aliasOf,
  toLxdMetadataAnnotations,
  generateImageName,
  readLxdImageMetadata,
  viewAlias,
  type CatalogEntry,
  type LxdImageMetadata,
} from './catalog.ts';
import { findAlias, findByPrefix, readCatalog, waitForImage } from './image-access.ts';
import { mapConfined } from '../../../base/confine-error.ts';

export interface Alias {
  readonly name: string;
  readonly description: string;
}

const path = '/images/aliases/*name';

export const aliasRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/images/aliases',
    async handle(call) {
      const views = (await readCatalog(call)).flatMap((entry) => mapConfined(entry.images, viewAlias));
      const named = views.filter(({ name }) => name !== '');
      return replyWithList(call, named, ({ name }) => locate(call, name));
    },
  },
  {
    method: 'POST',
    path: '/images/aliases',
    async handle(call) {
      const body = await call.readBody();
      const alias = { name: body.text('name') ?? '', description: body.text('description') ?? '' };
      const catalog = await readCatalog(call);
      requireFreeAlias(catalog, alias.name);
      await addAlias(call, findByPrefix(catalog, body.text('target') ?? ''), alias);
      return createdResponse(locate(call, alias.name));
    },
  },
  { method: 'GET', path, handle: async (call) => replyWithEtag(viewAlias((await getAlias(call)).image)) },
  ...buildPutAndPatchRoutes(path, async (call, merge) => {
    const { catalog, entry, image } = await getAlias(call);
    const body = merge(viewAlias(image));
    const alias = { name: aliasOf(image) ?? '', description: body.text('description') ?? '' };
    const target = findByPrefix(catalog, body.text('target') ?? '');
    if (target === entry) {
      await updateLxdImageMetadata(call, image, { aliasDescription: alias.description });
      return;
    }
    // The old Image has to be removed first, because it holds the name.
    await removeAlias(call, entry, image);
    await addAlias(call, target, alias).catch(async (error: unknown) => {
      const former = findByPrefix(await readCatalog(call), entry.fingerprint);
      await addAlias(call, former, viewAlias(image));
      throw error;
    });
  }),
  {
    method: 'POST',
    path,
    async handle(call) {
      const { catalog, entry, image } = await getAlias(call);
      const name = (await call.readBody()).text('name') ?? '';
      requireFreeAlias(catalog, name);
      const added = await addAlias(call, entry, { ...viewAlias(image), name });
      await removeAlias(call, { ...entry, images: [...entry.images, added] }, image);
      return createdResponse(locate(call, name));
    },
  },
  {
    method: 'DELETE',
    path,
    async handle(call) {
      const { entry, image } = await getAlias(call);
      await removeAlias(call, entry, image);
      return syncResponse();
    },
  },
];

function locate({ namespace }: Call, alias: string): string {
  return pathOf(['images', 'aliases', alias], namespace);
}

async function getAlias(call: Call) {
  const catalog = await readCatalog(call);
  const found = findAlias(catalog, call.param('name'));
  if (found === undefined) throw new LxdError(404, 'Image alias not found');
  return { catalog, ...found };
}

export function requireFreeAlias(catalog: readonly CatalogEntry[], name: string): void {
  if (!/^\P{Cc}{1,255}$/u.test(name))
    throw new LxdError(400, 'An alias must have 1 to 255 printable characters');
  if (findAlias(catalog, name) !== undefined) throw new LxdError(409, `Alias "${name}" already exists`);
}

/** Creates an Image with the same content, which is not copied or downloaded again. */
export async function addAlias(call: Call, entry: CatalogEntry, alias: Alias): Promise<Image> {
  const { primary } = entry;
  const notes = { alias: alias.name, aliasDescription: alias.description || undefined };
  const isAllowed = /^(?=.{1,63}$)[a-z0-9]+([.-][a-z0-9]+)*$/.test(alias.name);
  const fitting = isAllowed ? alias.name : mapName('image', alias.name, true);
  const former = entry.images.find((one) => one.metadata.name === fitting && aliasOf(one) === undefined);
  if (former !== undefined) return updateLxdImageMetadata(call, former, notes, { cached: null });
  const isTaken = (await listObjects(call, images)).some(({ metadata }) => metadata.name === fitting);
  const name = isTaken ? generateImageName() : fitting;
  const holders = membersWithImage(primary);
  const member = holders.includes(call.server.memberName) ? call.server.memberName : holders[0];
  const { source, type, description, autoUpdate, digest } = primary.spec;
  const image = await createObject(
    call,
    images,
    { name, annotations: toLxdMetadataAnnotations({ ...readLxdImageMetadata(primary), ...notes }) },
    { spec: { source: { file: name, member }, digest: primary.status?.digest, type, description } },
  );
  try {
    const ready = await waitForImage(call, image);
    // A copy of a remote image takes over the original's source, so that it gets the same updates.
    if (source.remote === undefined) return ready;
    return await changeObject(call, images, ready, (stored) => ({
      ...stored,
      spec: { ...stored.spec, source, digest, autoUpdate },
    }));
  } catch (error) {
    await deleteAfterFailure(call, images, image);
    throw error;
  }
}

/** Removes an alias by deleting its Image. An Image that is in use, or the only one with its content, just loses the alias. */
async function removeAlias(call: Call, entry: CatalogEntry, image: Image): Promise<void> {
  const hasReadyTwin = entry.images.some(
    (one) => one !== image && one.spec.cached !== true && isTrue(one.status, 'Ready'),
  );
  const users = await listObjects(call, instances);
  if (hasReadyTwin && !users.some(({ spec }) => spec.image === image.metadata.name))
    await deleteObject(call, images, image);
  else await updateLxdImageMetadata(call, image, { alias: '', aliasDescription: undefined });
}

export function updateLxdImageMetadata(
  call: Call,
  image: Image,
  notes: LxdImageMetadata,
  spec: object = {},
): Promise<Image> {
  return changeObject(call, images, image, (stored) =>
    patchSpec(stored, {
      metadata: { annotations: toLxdMetadataAnnotations({ ...readLxdImageMetadata(stored), ...notes }) },
      spec,
    }),
  );
}
