import type { IncomingMessage } from 'node:http';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { openApiConnection, type ApiEndpoint } from './api-connection.ts';
import { apiErrorFromResponse, unreachableError } from './to-api-error.ts';

export interface StreamingRequest {
  readonly method: 'DELETE' | 'GET' | 'PUT';
  /** The path, including the query. */
  readonly path: string;
  readonly body?: Readable;
}

/**
 * Sends one request whose body or response may have any size. Resolves when the response starts, which the caller reads at
 * its own pace. Rejects with the API's error.
 */
export async function sendStreamingRequest(
  endpoint: ApiEndpoint,
  { method, path, body }: StreamingRequest,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const connection = openApiConnection(endpoint);
  const doing = `${method} ${endpoint.server}${path.replace(/\?.*/, '')}`;
  if (endpoint.credentialSource !== undefined) {
    // If the body fails during the authentication, its error is thrown below.
    body?.on('error', () => undefined);
    await connection.authenticate(signal);
    if (body?.errored) throw body.errored;
  }
  const asked = connection.begin({ method, path, headers: {} }, signal);
  const answered = once(asked, 'response') as Promise<[IncomingMessage]>;
  if (body === undefined) asked.end();
  // Avoids `pipeline`, because an error response arrives before the end of the body and has to be read.
  else body.once('error', (error) => asked.destroy(error)).pipe(asked);
  try {
    const [response] = await answered;
    asked.on('error', () => undefined); // the response's reader gets the error
    response.once('close', () => connection.close());
    if (response.statusCode === 200) return response;
    throw apiErrorFromResponse(response.statusCode ?? 0, await text(response), doing);
  } catch (error) {
    connection.close();
    if (body?.errored) throw body.errored;
    throw error instanceof Error && error.name === 'ApiError' ? error : unreachableError(doing, error);
  }
}
