import { isDeepStrictEqual } from 'node:util';
import { ignoreReasons } from '../../api/api-error.ts';
import { isTrue } from '../../api/conditions.ts';
import { imageType } from '../../api/defaults.ts';
import { toObjectName } from '../../api/formats/lxd-name.ts';
import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import { nameRemoteImage, imageTypeForVmFlag } from '../../api/image/remote-image-ref.ts';
import { defaultNamespace } from '../../api/names.ts';
import { originalOfSharedCopy } from '../../api/sharing.ts';
import { createImage, findAlias, findByPrefix, readCatalog, waitForImage } from './images/image-access.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { listObjects } from '../objects.ts';
import { LxdError } from '../reply.ts';
import { deleteAfterFailure } from './writes.ts';
import { isLxdServerSource, pullImage } from './images/store-image.ts';

type ImageType = NonNullable<Image['spec']['type']>;

/** Only a server of LXD's API is checked against `certificate`. For any other, its ImageRemote decides what is trusted. */
export const sourceFields = [
  'type',
  'alias',
  'fingerprint',
  'project',
  'server',
  'protocol',
  'mode',
  'certificate',
  'secret',
];

/** Returns the usable Image that LXD's `source` means. An image of a server is downloaded first, and cached. */
export async function resolveImage(
  call: Call,
  source: Body,
  type: ImageType | undefined,
  progress?: (text: string) => void,
): Promise<Image> {
  source.finish(sourceFields);
  const isRemote = source.text('server') !== undefined;
  if (isRemote && !isLxdServerSource(source)) return pullCached(call, source, type, progress);
  // As in LXD, an image that the project has already is not downloaded from another LXD server.
  const known =
    isRemote &&
    (await readCatalog(call)).find(({ fingerprint }) => fingerprint === source.text('fingerprint'));
  const image = known
    ? known.primary
    : await (isRemote ? pullImage(call, source, true) : findLocal(call, source));
  if (type !== undefined && imageType(image) !== type)
    throw new LxdError(
      400,
      `Requested image's type "${imageType(image)}" doesn't match instance type "${type}"`,
    );
  return isTrue(image.status, 'Ready') ? image : waitForImage(call, image, progress);
}

async function findLocal(call: Call, source: Body): Promise<Image> {
  const alias = source.text('alias') ?? '';
  const fingerprint = source.text('fingerprint') ?? '';
  const project = toObjectName(source.text('project') ?? call.namespace, 'project');
  const catalog = await readCatalog(call);
  const hasCopies = catalog.some(({ images: all }) => all.some(originalOfSharedCopy));
  if (project !== call.namespace && !(project === defaultNamespace && hasCopies))
    throw new LxdError(400, 'An image of another project is not supported: import it into this project');
  if (alias === '' && fingerprint === '') throw new LxdError(400, 'Must specify one of alias or fingerprint');
  if (fingerprint !== '') return findByPrefix(catalog, fingerprint).primary;
  return (findAlias(catalog, alias)?.entry ?? findByPrefix(catalog, alias)).primary;
}

/** Returns `spec.source` for an image of a server. Members download only from servers that an ImageRemote names. */
export function findRemoteSource(
  call: Call,
  source: Body,
): { readonly remote: string; readonly alias: string } {
  const server = source.text('server') ?? '';
  const protocol = source.text('protocol') ?? 'lxd';
  const alias = source.text('alias') ?? source.text('fingerprint') ?? '';
  if (
    !['', 'pull'].includes(source.text('mode') ?? '') ||
    (protocol !== 'simplestreams' && protocol !== 'oci')
  )
    throw new LxdError(
      400,
      `The image protocol "${protocol}" is not supported in this mode: use "lxc image copy --mode relay"`,
    );
  if (alias === '') throw new LxdError(400, 'Must specify one of alias or fingerprint');
  const isSame = (url: string): boolean => url.replace(/\/$/, '') === server.replace(/\/$/, '');
  const found = call.server
    .listImageRemotes()
    .find(({ spec }) => isSame(spec.url) && (spec.protocol ?? 'simplestreams') === protocol);
  if (found !== undefined) return { remote: found.metadata.name, alias };
  throw new LxdError(
    400,
    `No ImageRemote has the ${protocol} server ${server}; an administrator can create one with that spec.url`,
  );
}

/** Shares its cache with `muster launch REMOTE:ALIAS`. */
async function pullCached(
  call: Call,
  given: Body,
  type: ImageType | undefined,
  progress?: (text: string) => void,
): Promise<Image> {
  const source = findRemoteSource(call, given);
  const vm = type === 'virtual-machine';
  const all = await listObjects(call, images);
  const known = all.find(
    (one) =>
      one.metadata.deletionTimestamp === undefined &&
      isDeepStrictEqual(one.spec.source, source) &&
      imageType(one) === (type ?? 'container'),
  );
  if (known !== undefined) return waitForImage(call, known, progress);
  const name = nameRemoteImage({ ...source, vm });
  const isFree = name.length <= 63 && !all.some(({ metadata }) => metadata.name === name);
  const spec = { source, ...imageTypeForVmFlag({ vm }), autoUpdate: true, cached: true };
  const created = await createImage(call, spec, isFree ? name : undefined).catch(
    ignoreReasons('AlreadyExists'),
  );
  // Another launch has just created it.
  if (created === undefined) return pullCached(call, given, type, progress);
  return waitForImage(call, created, progress).catch(async (error: unknown) => {
    // Delete the Image, or a member would keep retrying a misspelt alias.
    if (!call.signal.aborted) await deleteAfterFailure(call, images, created);
    throw error;
  });
}
