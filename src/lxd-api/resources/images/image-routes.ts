import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { findCondition } from '../../../api/conditions.ts';
import type { Image } from '../../../api/generated/image.ts';
import { images } from '../../../api/generated/resources.ts';
import { isRefreshWanted } from '../../../api/image/image-source.ts';
import { isSameSecret } from '../../../base/is-same-secret.ts';
import { isTrusted, type Call, type LxdOperation, type Route } from '../../call.ts';
import { pathOf, replyWithList, widenToAllProjects } from '../../collection.ts';
import { diskTimeoutMs } from '../../instances/follow.ts';
import { changeObject, listObjects } from '../../objects.ts';
import { findBySecret } from '../../operation-routes.ts';
import { LxdError, type Reply } from '../../reply.ts';
import { waitUntil } from '../../../runtime/wait-for.ts';
import { readExpiry, replyWithEtag, buildPutAndPatchRoutes } from '../requests.ts';
import { deleteObject } from '../writes.ts';
import { addImage, markPublic, refuseUnsupported } from './add-image.ts';
import { aliasRoutes, updateLxdImageMetadata } from './aliases.ts';
import { buildCatalog, originalImageProperties, viewImage } from './catalog.ts';
import { exportImage } from './export-image.ts';
import { getEntry } from './image-access.ts';
import { confineError } from '../../../base/confine-error.ts';

const path = '/images/:fingerprint';

const validMs = 5 * 60_000;

export const imageRoutes: readonly Route[] = [
  ...aliasRoutes,
  { method: 'GET', path: '/images', handle: listImages },
  { method: 'POST', path: '/images', handle: addImage },
  {
    method: 'GET',
    path,
    isPublic: true,
    handle: async (call) => replyWithEtag(viewImage(await getEntry(await authorize(call)))),
  },
  { method: 'POST', path: `${path}/secret`, handle: createSecret },
  ...buildPutAndPatchRoutes(path, async (call, merge) => {
    const entry = await getEntry(call);
    const body = merge(viewImage(entry));
    refuseUnsupported(body);
    const properties = body.values('properties') ?? {};
    const expiresAt = readExpiry(body);
    for (const image of entry.images) {
      const isOwn = isDeepStrictEqual(properties, originalImageProperties(image));
      // As in LXD, the flag has no effect on an image that has no server.
      const isUpdatable = image.spec.source.remote !== undefined;
      const spec = isUpdatable ? { autoUpdate: body.flag('auto_update') === true || null } : {};
      const notes = {
        properties: isOwn ? undefined : properties,
        expiresAt,
        ...markPublic(body.flag('public')),
      };
      await updateLxdImageMetadata(call, image, notes, spec);
    }
  }),
  {
    method: 'DELETE',
    path,
    async handle(call) {
      const entry = await getEntry(call);
      return call.startOperation({
        description: 'Deleting image',
        resources: { images: [locate(call, entry)] },
        run: async (inner) => {
          // Images that instances use remain until the last such instance is deleted, but are no longer listed.
          for (const image of entry.images) await deleteObject(inner, images, image);
        },
      });
    },
  },
  {
    method: 'GET',
    path: `${path}/export`,
    isPublic: true,
    async handle(asking) {
      const call = await authorize(asking);
      await exportImage(call, await getEntry(call));
    },
  },
  {
    method: 'POST',
    path: `${path}/refresh`,
    async handle(call) {
      const entry = await getEntry(call);
      const remote = entry.images.filter(({ spec }) => spec.source.remote !== undefined && !spec.digest);
      return call.startOperation({
        description: 'Refreshing image',
        resources: { images: [locate(call, entry)] },
        run: async (inner) => ({
          refreshed: (await Promise.all(remote.map((image) => refresh(inner, image)))).includes(true),
        }),
      });
    },
  },
];

function locate({ namespace }: Call, { fingerprint }: { readonly fingerprint: string }): string {
  return pathOf(['images', fingerprint], namespace);
}

/** Returns whether the server had a newer version. */
async function refresh(call: Call, image: Image): Promise<boolean> {
  const asked = await changeObject(call, images, image, (stored) => ({
    ...stored,
    spec: { ...stored.spec, refresh: crypto.randomUUID() },
  }));
  const { status } = await waitUntil(
    call,
    images,
    asked,
    (seen) => !isRefreshWanted(seen) || 'the server has not answered',
    { stallMs: diskTimeoutMs },
  );
  const { reason, message = '' } = findCondition(status, 'UpToDate') ?? {};
  if (reason === 'UpdateFailed') throw new LxdError(400, `Failed to refresh the image: ${message}`);
  return status?.digest !== image.status?.digest;
}

async function listImages(call: Call): Promise<Reply> {
  const all = await listObjects(widenToAllProjects(call), images);
  const catalog = [...Map.groupBy(all, ({ metadata }) => metadata.namespace).values()].flatMap(buildCatalog);
  const views = catalog.flatMap((entry) => confineError(entry.primary, () => viewImage(entry)) ?? []);
  return replyWithList(call, views, ({ fingerprint, project }) => pathOf(['images', fingerprint], project));
}

/** Lets another server download this image from this member, as the caller. The secret begins with its operation's ID. */
async function createSecret(call: Call): Promise<Reply> {
  const { fingerprint } = await getEntry(call);
  const own = randomBytes(32).toString('hex');
  const reply = call.startOperation({
    description: 'Image download token',
    mayCancel: true,
    isForServers: true,
    lend(asking, secret) {
      const prefix = asking.param('fingerprint');
      if (!isSameSecret(own, secret) || !fingerprint.startsWith(prefix)) return undefined;
      return { ...call, response: asking.response, signal: asking.signal, param: () => fingerprint };
    },
    run: ({ clock, signal }) => clock.sleep(validMs, signal),
  });
  const shown = reply.metadata as LxdOperation; // as `startOperation` returns it
  return { ...reply, metadata: { ...shown, metadata: { secret: `${shown.id}.${own}` } } };
}

/** Returns the call of a trusted client, or that of the secret's owner. */
async function authorize(call: Call): Promise<Call> {
  if (isTrusted(call)) return call;
  const [id = '', secret = ''] = (call.query.get('secret') ?? '').split('.');
  const lent = (await findBySecret(call, id)).lend?.(call, secret);
  if (lent === undefined) throw new LxdError(403, 'not authorized');
  return lent;
}
