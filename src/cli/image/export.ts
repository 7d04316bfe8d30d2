import { createHash } from 'node:crypto';
import { images } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getImage } from './image-access.ts';
import { chooseOutputFile, openDraft, type Draft } from '../shared/output-file.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Writes the image as it was imported: one file, or its metadata and its root file system. Both are checked by the digest. */
export async function exportImage(
  connection: ClusterConnection,
  word: string,
  given: string | undefined,
): Promise<void> {
  const { endpoint, namespace, signal } = connection;
  const {
    metadata: { name },
    spec,
    status: { digest, metadataBytes } = {},
  } = await getImage(connection, word);
  if (digest === undefined) throw new UsageError(`image "${name}" has no content yet`);
  const chosen = `${name}.image`;
  const target = await chooseOutputFile(given, chosen);
  const meta =
    metadataBytes === undefined ? undefined : await chooseOutputFile(undefined, `${given ?? chosen}.meta`);
  await using metadata = meta === undefined ? undefined : await openDraft(meta);
  await using rest = await openDraft(target);
  const path = `${resourcePath(images, { name, namespace })}/content?anyMember=true`;
  const content = await sendStreamingRequest(endpoint, { method: 'GET', path }, signal);
  if ((await writeParts(content, { metadata, rest }, metadataBytes)) !== digest)
    throw new Error(`image "${name}" arrived with another digest; it may have been updated, try again`);
  await metadata?.commit();
  await rest.commit();
  const files = meta === undefined ? [target] : [meta, target];
  const vm = spec.type === 'virtual-machine' ? ' --vm' : '';
  console.error(`image "${name}" exported; to import it: muster image import ${files.join(' ')}${vm}`);
}

/** Returns the digest of what was written. */
async function writeParts(
  content: AsyncIterable<Buffer>,
  { metadata, rest }: { readonly metadata: Draft | undefined; readonly rest: Draft },
  metadataBytes = 0,
): Promise<string> {
  const hash = createHash('sha256');
  let leftBytes = metadataBytes;
  for await (const chunk of content) {
    hash.update(chunk);
    const head = chunk.subarray(0, leftBytes);
    leftBytes -= head.length;
    if (head.length > 0) await metadata?.handle.writeFile(head);
    await rest.handle.writeFile(chunk.subarray(head.length));
  }
  return `sha256:${hash.digest('hex')}`;
}
