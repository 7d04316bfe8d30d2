import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ObjectName, Resource } from '../../api/resource.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { resourcePath } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { openApiConnection, type ApiEndpoint } from '../../runtime/api-connection.ts';
import { apiErrorFromResponse, unreachableError } from '../../runtime/to-api-error.ts';

export interface ContentStream {
  /** Fails if the sender stops early. */
  readonly stream: Readable;
  /** The start offset: the requested one, or 0 from a member of an earlier release. */
  readonly fromBytes: number;
  /** Closes the connection. Call it after reading or abandoning the stream. */
  close(): Promise<void>;
}

export interface ContentRequest {
  /** A member that has the content. The digest verifies what it sends. */
  readonly endpoint: ApiEndpoint;
  readonly resource: Resource<KubernetesObject>;
  readonly name: ObjectName;
  readonly fromBytes: number;
  readonly clock: Clock;
}

const answerDeadlineMs = 15_000;

/**
 * Requests an object's `content` subresource from a member, and returns as soon as the stream begins. The reader
 * sets the pace, and must detect a stalled stream itself. The signal aborts both the request and the stream.
 */
export async function fetchContentFromMember(
  { endpoint, resource, name, fromBytes, clock }: ContentRequest,
  signal: AbortSignal,
): Promise<ContentStream> {
  const connection = openApiConnection(endpoint);
  const path = `${resourcePath(resource, name)}/content`;
  const doing = `GET ${endpoint.server}${path}`;
  const deadline = createDeadline(clock, answerDeadlineMs, doing, signal);
  try {
    const headers = {
      accept: 'application/octet-stream',
      ...(fromBytes > 0 && { range: `bytes=${fromBytes}-` }),
    };
    const response = await connection.send({ method: 'GET', path, headers }, deadline.signal);
    const { statusCode = 0 } = response;
    if (statusCode !== 200 && statusCode !== 206)
      throw apiErrorFromResponse(statusCode, await text(response), doing);
    deadline.lift();
    const close = (): Promise<void> => {
      deadline[Symbol.dispose]();
      response.destroy();
      connection.close();
      return Promise.resolve();
    };
    return { stream: response, fromBytes: statusCode === 206 ? fromBytes : 0, close };
  } catch (error) {
    deadline[Symbol.dispose]();
    connection.close();
    signal.throwIfAborted();
    throw error instanceof Error && error.name === 'ApiError' ? error : unreachableError(doing, error);
  }
}
