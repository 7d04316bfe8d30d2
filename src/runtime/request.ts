import { parseWarnings, type WarnedRequest } from '../api/warnings.ts';
import { apiError } from '../api/api-error.ts';
import { systemClock, type Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { systemCodeOf } from '../base/system-code-of.ts';
import { openApiConnection, type ApiConnection, type ApiEndpoint } from './api-connection.ts';
import { apiErrorFromResponse, unreachableError } from './to-api-error.ts';

/** Parameters that are undefined are left out. */
export type Query = Readonly<Record<string, string | undefined>>;

export interface ApiRequest {
  readonly method: 'DELETE' | 'GET' | 'PATCH' | 'POST' | 'PUT';
  readonly path: string;
  readonly query?: Query;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object;
  /** The body's type, if it is not JSON or, for PATCH, a merge patch. */
  readonly contentType?: string;
}

export interface RequesterOptions {
  readonly connection: ApiConnection;
  /** The server's name, for error messages. */
  readonly server: string;
  readonly clock: Clock;
  readonly deadlineMs: number;
  /** The size limit of one response. */
  readonly maxBytes?: number;
  /** Gets the text of each Warning of a response. */
  readonly onWarning?: ((text: string, request: WarnedRequest) => void) | undefined;
}

/** Sends one request and returns the parsed body. Rejects with an `ApiError`, or with the signal's reason. */
export type Requester = <T>(apiRequest: ApiRequest, signal: AbortSignal) => Promise<T>;

export function createRequester(options: RequesterOptions): Requester {
  const { server, clock, deadlineMs } = options;
  return async (apiRequest, signal) => {
    const { method, path } = apiRequest;
    const doing = `${method} ${path} at ${server}`;
    using deadline = createDeadline(clock, deadlineMs, doing, signal);
    const answer = await exchange(options, apiRequest, deadline.signal).catch((error: unknown) => {
      signal.throwIfAborted();
      if (deadline.signal.aborted) throw apiError('Timeout', `${doing}: no response in ${deadlineMs} ms`);
      throw unreachableError(doing, error);
    });
    if (answer.code >= 300) throw apiErrorFromResponse(answer.code, answer.body, doing);
    return JSON.parse(answer.body) as never; // the server validates what it stores, so the type is the caller's
  };
}

/** Sends one request over its own connection, for calls that `ClusterApi` does not offer. */
export async function requestOnce<T>(
  endpoint: ApiEndpoint,
  apiRequest: ApiRequest,
  deadlineMs: number,
  signal: AbortSignal,
): Promise<T> {
  using connection = openApiConnection(endpoint);
  const { server } = endpoint;
  return await createRequester({ connection, server, clock: systemClock, deadlineMs })<T>(apiRequest, signal);
}

const resetRetryDelaysMs = [0, 100, 300, 1_000];

async function exchange(
  options: RequesterOptions,
  apiRequest: ApiRequest,
  signal: AbortSignal,
): Promise<{ readonly code: number; readonly body: string }> {
  const { maxBytes = Infinity, onWarning } = options;
  const response = await sendWithRetries(options, apiRequest, signal);
  const text = await readText(response, maxBytes);
  if (onWarning !== undefined)
    for (const warning of parseWarnings(response.headers['warning'])) onWarning(warning, apiRequest);
  if (maxBytes < Infinity) checkValues(text, maxBytes / bytesPerValue);
  return { code: response.statusCode ?? 0, body: text };
}

/**
 * A server may close an idle connection just as a request is sent on it. Only a GET is safe to send again. A response that
 * breaks off is not retried: a proxy ends an oversized one that way, and every retry would download it again.
 */
async function sendWithRetries(
  { connection, clock }: RequesterOptions,
  { method, path, query = {}, headers, body, contentType = defaultContentType(method) }: ApiRequest,
  signal: AbortSignal,
): ReturnType<ApiConnection['send']> {
  const request = {
    method,
    path: withQuery(path, query),
    headers: {
      ...headers,
      accept: 'application/json',
      ...(body === undefined ? {} : { 'content-type': contentType }),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  };
  for (const delayMs of method === 'GET' ? resetRetryDelaysMs : []) {
    try {
      return await connection.send(request, signal);
    } catch (error) {
      if (systemCodeOf(error) !== 'ECONNRESET' && systemCodeOf(error) !== 'EPIPE') throw error;
      await clock.sleep(delayMs, signal);
    }
  }
  return connection.send(request, signal);
}

// The assumed size of a JSON value, about the average in real objects. It limits memory use, because the three bytes
// "{}," become a hundred in memory.
const bytesPerValue = 16;

function checkValues(json: string, max: number): void {
  const opening = /[,[{]/g;
  for (let count = 0; opening.test(json); count += 1)
    if (count >= max) throw new Error(`the response has more than ${max} values`);
}

/** Fails for a response longer than `maxBytes`, because the server may be untrusted. */
export async function readText(answer: AsyncIterable<Buffer>, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of answer) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new Error(`the response is longer than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function defaultContentType(method: ApiRequest['method']): string {
  return method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
}

export function withQuery(path: string, query: Query): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined);
  const encoded = new URLSearchParams(given).toString();
  return encoded === '' ? path : `${path}?${encoded}`;
}
