import type { X509Certificate } from 'node:crypto';
import type { Body } from '../../body.ts';
import type { Call } from '../../call.ts';
import type { Image } from '../../../api/generated/image.ts';
import { LxdError } from '../../reply.ts';
import { type Upload, readUpload } from './read-upload.ts';
import { asText, valueAt } from '../../../base/json-object.ts';
import { createImage } from './image-access.ts';
import { deleteAfterFailure } from '../writes.ts';
import { generateImageName } from './catalog.ts';
import { images } from '../../../api/generated/resources.ts';
import { mastersGroup } from '../../../api/names.ts';
import { parseCertificate } from '../../../api/access/trusted-certificate.ts';
import { requestOnce, withQuery } from '../../../runtime/request.ts';
import { sendStreamingRequest } from '../../../runtime/send-streaming-request.ts';
import { uploadDisk } from '../../../restore/apply/stage-disk.ts';

const answerMs = 30_000;

export async function storeImage(
  call: Call,
  { content, metadataBytes = 0, type }: Upload,
  spec: Omit<Image['spec'], 'source'>,
): Promise<Image> {
  const name = generateImageName();
  const image = await createImage(
    call,
    { type, ...spec, source: { file: name, member: call.server.memberName } },
    name,
  );
  await uploadDisk(call, image, metadataBytes, content).catch(async (error: unknown) => {
    await deleteAfterFailure(call, images, image);
    throw error;
  });
  return image;
}

export function isLxdServerSource(source: Body): boolean {
  return (
    source.text('server') !== undefined &&
    ['incus', 'lxd'].includes(source.text('protocol') ?? 'lxd') &&
    source.text('mode') !== 'push'
  );
}

/** Downloads an image from another server of LXD's API. Only an administrator may make a member connect to an address. */
export async function pullImage(call: Call, source: Body, cached?: true): Promise<Image> {
  const server = source.text('server') ?? '';
  const pinned = parseCertificate(source.text('certificate') ?? '');
  if (!call.caller.groups.includes(mastersGroup) || !server.startsWith('https://') || pinned === undefined)
    throw new LxdError(
      403,
      'Only an administrator can pull an image, from a pinned HTTPS server: use "lxc image copy --mode relay"',
    );
  const endpoint = {
    server,
    caPem: '',
    isServer: ({ publicKey }: X509Certificate) => publicKey.equals(pinned.publicKey),
  };
  const locate = (path: string): string =>
    withQuery(`/1.0/images/${path}`, { secret: source.text('secret'), project: source.text('project') });
  const asked = { method: 'GET', path: locate(`aliases/${encodeURI(source.text('alias') ?? '')}`) } as const;
  const fingerprint =
    source.text('fingerprint') ??
    asText(valueAt(await requestOnce(endpoint, asked, answerMs, call.signal), ['metadata', 'target']));
  const late = new AbortController();
  const cancel = call.clock.after(answerMs, () => late.abort(new Error(`${server} did not answer`)));
  const path = locate(`${encodeURIComponent(fingerprint)}/export`);
  const answer = await sendStreamingRequest(
    endpoint,
    { method: 'GET', path },
    AbortSignal.any([call.signal, late.signal]),
  ).finally(cancel);
  answer.setTimeout(answerMs, () => answer.destroy(new Error(`${server} stopped sending`)));
  try {
    return await storeImage(call, await readUpload(answer), { digest: `sha256:${fingerprint}`, cached });
  } finally {
    answer.destroy();
  }
}
