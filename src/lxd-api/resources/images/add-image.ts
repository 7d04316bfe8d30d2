import { once } from 'node:events';
import { toObjectName } from '../../../api/formats/lxd-name.ts';
import type { Image } from '../../../api/generated/image.ts';
import { images, instances } from '../../../api/generated/resources.ts';
import { imageTypeForVmFlag } from '../../../api/image/remote-image-ref.ts';
import { resourcePath } from '../../../api/resource.ts';
import { nameSnapshot, parseSnapshotArgument } from '../../../api/storage/snapshot-names.ts';
import { createDeadline } from '../../../base/deadline.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { LxdConfigMap } from '../../../lxd/lxd-objects.ts';
import { sendStreamingRequest } from '../../../runtime/send-streaming-request.ts';
import type { Body } from '../../body.ts';
import type { Call } from '../../call.ts';
import { getObject, readProjectName } from '../../objects.ts';
import { LxdError, type Reply } from '../../reply.ts';
import { readExpiry } from '../requests.ts';
import { deleteAfterFailure, runOperation } from '../writes.ts';
import { findRemoteSource, sourceFields } from '../resolve-image.ts';
import { addAlias, updateLxdImageMetadata, requireFreeAlias, type Alias } from './aliases.ts';
import {
  fingerprintOf,
  generateImageName,
  originalImageProperties,
  type CatalogEntry,
  type LxdImageMetadata,
} from './catalog.ts';
import { createImage, findByPrefix, readCatalog, waitForImage } from './image-access.ts';
import { readUpload } from './read-upload.ts';
import { isLxdServerSource, pullImage, storeImage } from './store-image.ts';
import { readHeader } from '../../streams/subresource.ts';

interface Details extends Pick<LxdImageMetadata, 'expiresAt' | 'filename' | 'public'> {
  readonly aliases: readonly Alias[];
  /** The images before the request. If two identical images arrive at once, both are kept, and listed as one. */
  readonly catalog: readonly CatalogEntry[];
  readonly properties: LxdConfigMap;
  /** Downloading an image again is no error. */
  readonly mayExist?: boolean;
}

type Compression = Image['spec']['source']['compression'];

const compressions = ['bzip2', 'gzip', 'none', 'xz', 'zstd'] as const;
const description = 'Downloading image';
const firstByteMs = 30_000;

/** `POST /images`: an upload, a download, or a publication. */
export async function addImage(call: Call): Promise<Reply> {
  if (!(await hasJsonBody(call))) return upload(call);
  const body = await call.readBody();
  const source = body.object('source');
  refuseUnsupported(body);
  const aliases = readAliases(body);
  const catalog = await readCatalog(call);
  for (const { name } of aliases) requireFreeAlias(catalog, name);
  const details = {
    aliases,
    catalog,
    properties: body.values('properties') ?? {},
    expiresAt: readExpiry(body),
    ...markPublic(body.flag('public')),
  };
  const compression = readCompression(body);
  source.finish([...sourceFields, 'image_type', 'name', 'url']);
  // A push request, in which the other server would connect here with a token, has no `type`.
  const type = source.text('type') ?? (source.text('mode') === 'push' ? 'image' : '');
  if (['container', 'instance', 'snapshot', 'virtual-machine'].includes(type))
    return publish(call, source.text('name') ?? '', details, compression);
  if (compression !== undefined)
    throw new LxdError(400, 'The key "compression_algorithm" is only for publishing an instance');
  if (type !== 'image' && type !== 'url') throw new LxdError(400, `Invalid image source type "${type}"`);
  if (isLxdServerSource(source))
    return call.startOperation({
      description,
      run: async (inner) => finish(inner, await pullImage(inner, source), { ...details, mayExist: true }),
    });
  const spec = {
    source: type === 'url' ? { url: source.text('url') ?? '' } : findRemoteSource(call, source),
    ...imageTypeForVmFlag({ vm: source.text('image_type') === 'virtual-machine' }),
    ...(body.flag('auto_update') === true && { autoUpdate: true }),
  };
  const image = await createImage(call, spec);
  return call.startOperation({
    description,
    run: (inner, report) =>
      finish(inner, image, { ...details, mayExist: true }, (text) => report({ download_progress: text })),
  });
}

/** Like LXD, inspects the content, because curl and Ansible do not declare JSON. */
async function hasJsonBody({ request, clock, signal }: Call): Promise<boolean> {
  if (request.headers['content-type']?.startsWith('application/json') === true) return true;
  using deadline = createDeadline(clock, firstByteMs, 'reading the request', signal);
  await once(request, 'readable', { signal: deadline.signal }).catch(() => {
    throw new LxdError(408, `The request body did not arrive within ${firstByteMs / 1_000} s`);
  });
  const first = request.read(1) as Buffer | null; // the stream has no encoding
  if (first === null) throw new LxdError(400, 'The request has no body');
  request.unshift(first);
  return first.toString() === '{';
}

function readAliases(body: Body): readonly Alias[] {
  return (body.objects('aliases') ?? []).map((alias) => ({
    name: alias.text('name') ?? '',
    description: alias.text('description') ?? '',
  }));
}

export function refuseUnsupported(body: Body): void {
  if (body.texts('profiles')?.some((name) => name !== 'default') === true)
    throw new LxdError(
      400,
      'The key "profiles" of an image is not supported: name the profiles of each instance',
    );
}

export function markPublic(isPublic: boolean | undefined): Pick<LxdImageMetadata, 'public'> {
  return { public: isPublic === true ? 'true' : undefined };
}

function readCompression(body: Body): Compression {
  // Accept `gzip --rsyncable` as `gzip`, because Muster's gzip output is always rsyncable when gzip is requested.
  const given = body.text('compression_algorithm')?.replace(/^gzip --rsyncable$/, 'gzip');
  const found = compressions.find((one) => one === given);
  if (found === given) return found;
  throw new LxdError(400, `The key "compression_algorithm" must be one of ${compressions.join(', ')}`);
}

async function publish(call: Call, name: string, details: Details, compression: Compression): Promise<Reply> {
  const word = parseSnapshotArgument(name);
  const namespace = readProjectName(call.query);
  const instance = await getObject({ ...call, namespace }, instances, word?.instance ?? name, 'Instance');
  return call.startOperation({
    description,
    async run(inner) {
      const to = { name: generateImageName(), compression };
      const own = { ...inner, namespace };
      const snapshot =
        word && nameSnapshot({ instance: instance.metadata.name, snapshot: toObjectName(word.snapshot) });
      await runOperation(own, instance, { action: 'Publish', snapshot, to });
      const image = await getObject(own, images, to.name, 'Image');
      return finish(inner, namespace === inner.namespace ? image : await moveImage(inner, image), details);
    },
  });
}

/** The body is passed straight to the member's importer, which enforces the quota and its free space. */
async function upload(call: Call): Promise<Reply> {
  const header = (name: string): string => readHeader(call, name) ?? '';
  const aliases = [...new URLSearchParams(header('aliases')).values()].map((name) => ({
    name,
    description: '',
  }));
  const catalog = await readCatalog(call);
  for (const { name } of aliases) requireFreeAlias(catalog, name);
  const digest = header('fingerprint') === '' ? undefined : `sha256:${header('fingerprint')}`;
  const image = await storeImage(call, await readUpload(call.request), { digest });
  const properties = Object.fromEntries(new URLSearchParams(header('properties')));
  const details = {
    aliases,
    catalog,
    properties,
    filename: header('filename') || undefined,
    ...markPublic(/^(1|true|yes|on)$/i.test(header('public'))),
  };
  return call.startOperation({ description, run: (inner) => finish(inner, image, details) });
}

/** Moves an image that was published in a project to the one whose images that project shares. */
async function moveImage(call: Call, image: Image): Promise<Image> {
  const { metadata, spec, status } = image;
  try {
    const path = `${resourcePath(images, metadata)}/content?anyMember=true`;
    const content = await sendStreamingRequest(call.endpoint, { method: 'GET', path }, call.signal);
    const sent = { content, metadataBytes: status?.metadataBytes };
    return await storeImage(call, sent, { digest: status?.digest, type: spec.type }).finally(() =>
      content.destroy(),
    );
  } finally {
    await deleteAfterFailure(call, images, image);
  }
}

/** Waits for the new Image, and returns the operation's metadata. Deletes the Image if it fails or is a duplicate. */
async function finish(
  call: Call,
  image: Image,
  { aliases, catalog, properties, mayExist, ...notes }: Details,
  progress?: (text: string) => void,
): Promise<JsonObject> {
  const ready = await waitForImage(call, image, progress).catch(async (error: unknown) => {
    await deleteAfterFailure(call, images, image);
    throw error;
  });
  const fingerprint = fingerprintOf(ready);
  const earlier = new Set(catalog.flatMap((entry) => entry.images.map(({ metadata }) => metadata.uid)));
  const older = findByPrefix(await readCatalog(call), fingerprint).images.find(
    (one) => one.spec.cached !== true && earlier.has(one.metadata.uid),
  );
  if (older === undefined) {
    const changed = Object.keys(properties).length > 0 && {
      properties: { ...originalImageProperties(ready), ...properties },
    };
    await updateLxdImageMetadata(call, ready, { ...notes, ...changed });
  } else {
    await deleteAfterFailure(call, images, ready);
    if (mayExist !== true) throw new LxdError(400, 'Image with same fingerprint already exists');
  }
  for (const alias of aliases)
    await addAlias(call, findByPrefix(await readCatalog(call), fingerprint), alias);
  return { fingerprint, size: String(ready.status?.sizeBytes ?? 0) };
}
