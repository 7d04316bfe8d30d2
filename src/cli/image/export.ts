import { createHash } from 'node:crypto';
import { open, rename, rm } from 'node:fs/promises';
import { images } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getImage } from './image-access.ts';
import { resolveOutputFile } from '../shared/output-file.ts';
import { removeOnSignal } from '../shared/remove-on-signal.ts';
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
  const named = given ?? `${name}.image`;
  const target = await resolveOutputFile(named);
  const meta = metadataBytes === undefined ? undefined : await resolveOutputFile(`${named}.meta`);
  const files = meta === undefined ? [target] : [meta, target];
  using _drafts = removeOnSignal(...files.map((file) => `${file}.part`));
  try {
    const path = `${resourcePath(images, { name, namespace })}/content?anyMember=true`;
    const content = await sendStreamingRequest(endpoint, { method: 'GET', path }, signal);
    if ((await writeParts(content, { target, meta }, metadataBytes)) !== digest)
      throw new Error(`image "${name}" arrived with another digest; it may have been updated, try again`);
    for (const file of files) await rename(`${file}.part`, file);
  } finally {
    for (const file of files) await rm(`${file}.part`, { force: true });
  }
  const vm = spec.type === 'virtual-machine' ? ' --vm' : '';
  console.error(`image "${name}" exported; to import it: muster image import ${files.join(' ')}${vm}`);
}

/** Returns the digest of what was written. */
async function writeParts(
  content: AsyncIterable<Buffer>,
  { target, meta }: { readonly target: string; readonly meta: string | undefined },
  metadataBytes = 0,
): Promise<string> {
  await using metadata = meta === undefined ? undefined : await open(`${meta}.part`, 'w', 0o600);
  await using rest = await open(`${target}.part`, 'w', 0o600);
  const hash = createHash('sha256');
  let leftBytes = metadataBytes;
  for await (const chunk of content) {
    hash.update(chunk);
    const head = chunk.subarray(0, leftBytes);
    leftBytes -= head.length;
    if (head.length > 0) await metadata?.writeFile(head);
    await rest.writeFile(chunk.subarray(head.length));
  }
  return `sha256:${hash.digest('hex')}`;
}
