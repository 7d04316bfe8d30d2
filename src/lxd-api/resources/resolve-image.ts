import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { listObjects } from '../objects.ts';
import { notFound, notSupported } from '../reply.ts';

/** Returns the usable Image that the `source` of a new instance names. `progress` gets a line about a download. */
export async function resolveImage(
  call: Call,
  source: Body,
  _type: 'container' | 'virtual-machine' | undefined,
  _progress: (text: string) => void,
): Promise<Image> {
  if (source.text('server') !== undefined) throw notSupported('An image from a server');
  const word = source.text('fingerprint') ?? source.text('alias') ?? '';
  const found = (await listObjects(call, images)).find(
    ({ metadata, status }) =>
      metadata.name === word || (word !== '' && status?.digest?.startsWith(`sha256:${word}`)),
  );
  if (found === undefined) throw notFound('Image');
  return found;
}
