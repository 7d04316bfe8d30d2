import type { ImageRemote } from '../api/generated/image-remote.ts';
import { imageRemotes } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import { apiError } from '../api/api-error.ts';
import type { RemoteImageEntry, RemoteImageList } from '../api/image/remote-images.ts';
import type { StreamedSubresource } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import { listRemoteImages } from '../hostagent/image/remote/list-remote-images.ts';
import type { RemoteImage } from '../hostagent/image/remote/simplestreams.ts';

interface Answer {
  readonly list: Promise<RemoteImageList>;
  readonly untilMs: number;
}

// Lists are cached, so that a keystroke does not cause a request to the image server.
const keptMs = 5 * 60_000;
const answerMs = 60_000;

/** `imageremotes/NAME/images`: lists a remote's images, fetched by the member that receives the request. */
export function createRemoteImages(clock: Clock): StreamedSubresource {
  const answers = new Map<string, Answer>();
  const ask = (remote: ImageRemote): Promise<RemoteImageList> => {
    const { uid = '', generation = 0 } = remote.metadata;
    const key = `${uid} ${generation}`;
    const nowMs = clock.monotonicMs();
    for (const [old, { untilMs }] of answers) if (untilMs < nowMs) answers.delete(old);
    const known = answers.get(key);
    if (known !== undefined) return known.list;
    const list = readList(clock, remote);
    answers.set(key, { list, untilMs: nowMs + keptMs });
    list.catch(() => answers.delete(key));
    return list;
  };
  return {
    group: musterGroup,
    plural: imageRemotes.plural,
    name: 'images',
    verbs: ['get'],
    async handle({ object, response }) {
      const remote = object as unknown as ImageRemote; // the ImageRemote was validated when stored
      const list = await ask(remote).catch((error: unknown) => {
        throw apiError('ServiceUnavailable', `remote ${remote.metadata.name}: ${describeError(error)}`);
      });
      response.statusCode = 200;
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify(list));
    },
  };
}

async function readList(clock: Clock, remote: ImageRemote): Promise<RemoteImageList> {
  using deadline = createDeadline(clock, answerMs, `reading remote ${remote.metadata.name}`);
  const web = { clock, listRemotes: () => [remote] };
  return { items: findNewest(await listRemoteImages(web, remote, deadline.signal)) };
}

/** Returns the newest version of each image, which is the one that its alias resolves to. */
export function findNewest(images: readonly RemoteImage[]): readonly RemoteImageEntry[] {
  const newest = new Map<string, RemoteImage>();
  for (const image of images) {
    const key = `${image.architecture} ${image.aliases.join() || image.description}`;
    if (image.version > (newest.get(key)?.version ?? '')) newest.set(key, image);
  }
  return [...newest.values()].map(({ files, properties: _properties, ...image }) => ({
    ...image,
    sizeBytes: files.reduce((sum, file) => sum + file.sizeBytes, 0),
  }));
}
