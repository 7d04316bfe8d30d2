import type { IncomingHttpHeaders } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { apiError, isApiError } from '../api/api-error.ts';
import type { Image } from '../api/generated/image.ts';
import { images } from '../api/generated/resources.ts';
import { importingMemberOf, membersWithImage } from '../api/image/image-source.ts';
import { musterGroup } from '../api/meta.ts';
import { keyOf } from '../api/resource.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import { describeError } from '../base/describe-error.ts';
import { isHostError } from '../hostagent/exec/host-error.ts';
import type { ImageStore } from '../hostagent/image/image-store.ts';
import type { Uploads } from '../hostagent/image/uploads.ts';
import { forwardRequest, requireStarted, type ServingDeps } from './forward-request.ts';

export interface ImageContentDeps extends ServingDeps {
  readonly imageStore: Pick<ImageStore, 'open'>;
  readonly uploads: Pick<Uploads, 'offer'>;
}

/**
 * GET serves this member's copy of an image, which other members fetch. With `anyMember` it is forwarded to a member that
 * has one. PUT uploads the content of an image whose source is a file, to the member that was chosen for it.
 */
export function createImageContent(deps: ImageContentDeps): StreamedSubresource {
  return {
    group: musterGroup,
    plural: images.plural,
    name: 'content',
    verbs: ['get', 'update'],
    async handle(asked) {
      const image = asked.object as unknown as Image; // the Image was validated when stored
      await (asked.verb === 'get' ? send : receive)(deps, image, asked);
    },
  };
}

async function send(
  { imageStore, memberName, clock, find }: ImageContentDeps,
  image: Image,
  asked: SubresourceRequest,
): Promise<void> {
  const { metadata, status } = image;
  const { query, request, response, signal } = asked;
  const digest = status?.digest;
  const fromBytes = readRangeStart(request.headers, status?.sizeBytes);
  const content = digest === undefined ? undefined : await imageStore.open(digest, fromBytes);
  if (content === undefined) {
    const surroundings = query.has('anyMember') ? find() : undefined;
    const holder = membersWithImage(image).find(
      (name) => name !== memberName && surroundings?.isOffline(name) === false,
    );
    if (surroundings !== undefined && holder !== undefined)
      return forwardRequest(asked, holder, { ...surroundings, memberName, clock, what: 'image' });
    throw apiError('NotFound', `member ${memberName} does not have the content of image ${metadata.name}`);
  }
  const { sizeBytes } = content;
  response.statusCode = fromBytes === 0 ? 200 : 206;
  if (fromBytes > 0) response.setHeader('content-range', `bytes ${fromBytes}-${sizeBytes - 1}/${sizeBytes}`);
  response.setHeader('content-type', 'application/octet-stream');
  response.setHeader('content-length', String(sizeBytes - fromBytes));
  await pipeline(content.stream, response, { signal });
}

/** Returns the offset for resuming a download. For any other kind of range, HTTP allows sending the whole content. */
function readRangeStart({ range = '', 'if-range': mark }: IncomingHttpHeaders, sizeBytes = 0): number {
  const start = Number(/^bytes=(\d{1,15})-$/.exec(range)?.[1] ?? 0);
  return mark === undefined && start < sizeBytes ? start : 0;
}

async function receive(deps: ImageContentDeps, image: Image, asked: SubresourceRequest): Promise<void> {
  const { memberName, uploads } = deps;
  const { name } = image.metadata;
  const member = importingMemberOf(image);
  if (image.spec.source.file === undefined)
    throw apiError('Conflict', `image ${name} does not come from a file`);
  if (member === undefined) throw apiError('Conflict', `no member has been chosen for image ${name} yet`);
  // Refuse a second upload, unless `spec.digest` is set: that forces it to have the same content.
  if (image.status?.digest !== undefined && image.spec.digest === undefined) {
    throw apiError('Conflict', `image ${name} already has its content`);
  }
  const started = requireStarted(deps);
  if (member !== memberName) return forwardRequest(asked, member, { ...started, what: 'image' });
  const { query, request, response, user } = asked;
  const metadataBytes = Number(query.get('metadataBytes'));
  if (!Number.isSafeInteger(metadataBytes) || metadataBytes < 0) {
    throw apiError('BadRequest', 'metadataBytes must be a number of bytes');
  }
  const source = {
    description: `what ${user.name} sent`,
    // Programs pass on `status.metadataBytes` of a published image, which has been absent since 0.6.0.
    metadataBytes: metadataBytes === 0 ? undefined : metadataBytes,
    open: () => Promise.resolve(request),
  };
  await uploads.offer(keyOf(image), source).catch((error: unknown) => {
    throw isApiError(error)
      ? error
      : apiError(isHostError(error, 'InUse') ? 'Conflict' : 'BadRequest', describeError(error));
  });
  request.resume();
  response.statusCode = 200;
  response.setHeader('content-type', 'application/json');
  response.end('{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Success"}\n');
}
