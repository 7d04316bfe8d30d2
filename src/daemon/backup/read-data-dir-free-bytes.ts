import { text } from 'node:stream/consumers';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';

const deadlineMs = 10_000;

/** Returns the free space in a member's data directory, which has its database and its images. */
export async function readDataDirFreeBytes(
  endpoint: ApiEndpoint | undefined,
  signal: AbortSignal,
): Promise<number> {
  const until = AbortSignal.any([signal, AbortSignal.timeout(deadlineMs)]);
  const metrics =
    endpoint &&
    (await text(await sendStreamingRequest(endpoint, { method: 'GET', path: '/metrics' }, until)));
  const [, bytes] = /^muster_store_disk_free_bytes\S* (\S+)$/m.exec(metrics ?? '') ?? [];
  if (bytes === undefined) throw new Error('the member does not report its free space');
  return Number(bytes);
}
