import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { isApiError } from '../../../api/api-error.ts';
import type { LiveLimits } from '../../../api/placement/live-move.ts';
import type { KubernetesObject, ObjectMeta } from '../../../api/meta.ts';
import type { Resource } from '../../../api/resource.ts';
import { resourcePath } from '../../../api/resource.ts';
import { triggerGcForChunk } from '../../../base/trigger-gc-for-chunk.ts';
import { openApiConnection, type ApiEndpoint } from '../../../runtime/api-connection.ts';
import { readText } from '../../../runtime/request.ts';
import { apiErrorFromResponse, unreachableError } from '../../../runtime/to-api-error.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { VolumeSource } from '../../storage/transfer/volume-transfer.ts';
import type { LiveMigrationSource } from '../driver.ts';

/** Opens the disk of an Instance that is moving here, or of a Snapshot, on the member that has it. */
export type OpenRemoteSource = (
  member: string,
  resource: Resource<KubernetesObject>,
  object: KubernetesObject,
) => RemoteSource;

/** Opens a disk in a linked cluster, through any of its members that responds. */
export type OpenLinkedClusterDisk = (
  link: string,
  resource: Resource<KubernetesObject>,
  of: ObjectMeta,
) => RemoteSource;

export interface RemoteSource extends Disposable {
  readonly source: VolumeSource;
  /** Opens the stream of the VM that runs on the volume. */
  readonly machine: (limits: LiveLimits) => LiveMigrationSource['open'];
}

/** The trailer of each response: `complete`, or a percent-encoded error message. */
export const outcomeTrailer = 'muster-outcome';
export const completeOutcome = 'complete';
/** The prefix of a failure that a retry would not fix. */
export const refusedOutcome = 'refused:';
/** A transfer has no overall time limit, but fails after this long without data in either direction. */
export const transferIdleTimeoutMs = 150_000;
const maxRefusalBytes = 65_536;
// The buffer stays below the size from which malloc maps each buffer separately.
const bufferBytes = 192 * 1024;

/** Each call is one request to the `transfer` subresource, whose request and response bodies stream concurrently. */
export function openRemoteSource(
  endpoint: ApiEndpoint,
  resource: Resource<KubernetesObject>,
  { metadata: { name, namespace = 'default', uid = '' } }: Pick<KubernetesObject, 'metadata'>,
): RemoteSource {
  const connection = openApiConnection(endpoint);
  const doing = `fetching ${resource.kind} ${name} from ${endpoint.server}`;
  const fetch = async function* (
    what: Record<string, string>,
    signal: AbortSignal,
    input?: Readable,
  ): AsyncGenerator<Buffer> {
    const query = new URLSearchParams({ uid, ...what });
    const path = `${resourcePath(resource, { name, namespace })}/transfer?${query.toString()}`;
    const request = connection.begin({ method: 'PUT', path, headers: {} }, signal, bufferBytes);
    request.on('error', () => undefined); // handled below
    request.setTimeout(transferIdleTimeoutMs, () =>
      request.destroy(new Error('the member stopped responding')),
    );
    if (input === undefined) request.end();
    else input.pipe(request).flushHeaders();
    try {
      const [response] = (await once(request, 'response')) as [IncomingMessage]; // the argument of the 'response' event
      if (response.statusCode !== 200)
        throw apiErrorFromResponse(
          response.statusCode ?? 0,
          await readText(response, maxRefusalBytes),
          doing,
        );
      for await (const chunk of response as AsyncIterable<Buffer>) {
        triggerGcForChunk(chunk, 3);
        yield chunk;
        // Lets more data accumulate for the next chunk. Passing on each 16 KiB TLS record separately costs twice
        // the CPU time.
        await setImmediate();
      }
      const outcome = response.trailers[outcomeTrailer] ?? 'the connection was closed';
      if (outcome.startsWith(refusedOutcome))
        throw new HostError('NotSupported', decodeURIComponent(outcome.slice(refusedOutcome.length)));
      if (outcome !== completeOutcome)
        throw new HostError('CommandFailed', `${doing}: ${decodeURIComponent(outcome)}`);
    } catch (error) {
      request.destroy();
      signal.throwIfAborted();
      throw isApiError(error) || isHostError(error) ? error : unreachableError(doing, error);
    }
  };
  return {
    source: (call, signal, input) => fetch({ call: JSON.stringify(call) }, signal, input),
    machine:
      ({ bytesPerSecond, pauseMs }) =>
      (answers, signal) =>
        fetch(
          { machine: 'true', bytesPerSecond: `${bytesPerSecond}`, pauseMs: `${pauseMs}` },
          signal,
          answers,
        ),
    [Symbol.dispose]: () => connection.close(),
  };
}
