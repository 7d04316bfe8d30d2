import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Status } from '../../api/api-error.ts';
import { encodeJson } from '../schema/encode-json.ts';
import { endEarlyResponse, isStillSending, writeAndFlush } from './early-response.ts';
import { indentJson, wantsIndented } from './indent-json.ts';
import { type AnyResponse, type Exchange, headerOf, sendHead, writeChunk } from './exchange.ts';

const gzipThresholdBytes = 128 * 1024; // for smaller bodies, compressing costs more than sending
const maxWarnings = { total: 4096, each: 256 }; // characters, as in Kubernetes
const compress = promisify(gzip);

export interface HttpResponse {
  readonly code: number;
  readonly contentType: string;
  readonly body: Uint8Array | string;
  readonly headers?: Record<string, string>;
  /** Send the bytes unchanged, because they may already be compressed. */
  readonly isFinal?: boolean;
}

export function jsonResponse(code: number, value: unknown, headers?: Record<string, string>): HttpResponse {
  return {
    code,
    contentType: 'application/json',
    body: `${encodeJson(value)}\n`,
    ...(headers === undefined ? {} : { headers }),
  };
}

export function textResponse(code: number, text: string): HttpResponse {
  return { code, contentType: 'text/plain; charset=utf-8', body: text };
}

/** Unknown paths are answered in plain text: kubectl turns exactly that into "doesn't have a resource type". */
export const unknownPathResponse: HttpResponse = textResponse(404, '404 page not found\n');

export function statusResponse(status: Status): HttpResponse {
  const retryAfter = status.details?.retryAfterSeconds;
  return jsonResponse(
    status.code ?? 200,
    status,
    retryAfter === undefined ? {} : { 'retry-after': String(retryAfter) },
  );
}

export async function sendResponse(exchange: Exchange, answer: HttpResponse): Promise<void> {
  const { request, response, method } = exchange;
  const isEarly = method !== 'HEAD' && isStillSending(request);
  const isIndented = answer.contentType === 'application/json' && wantsIndented(exchange);
  const plain = bytesOf(isIndented ? indentJson(bytesOf(answer.body).toString()) : answer.body);
  const isCompressed = isWorthPacking(answer, plain) && acceptsGzip(exchange);
  const body = isCompressed ? await compress(plain, { level: 1 }) : plain;
  sendHead(response, answer.code, {
    'content-type': answer.contentType,
    ...commonHeaders(exchange),
    ...(isCompressed ? { 'content-encoding': 'gzip', vary: 'Accept-Encoding' } : {}),
    ...answer.headers,
    // A rejected upload may still be arriving, and its bytes must not be parsed as the next request.
    ...(request.complete || 'stream' in request ? {} : { connection: 'close' }),
    'content-length': String(body.length),
  });
  if (isEarly) {
    await untilTaken(exchange, writeAndFlush(response, body));
    endEarlyResponse(exchange);
    return;
  }
  endWith(response, method === 'HEAD' ? undefined : body);
  if (!response.writableFinished) await untilTaken(exchange);
}

/**
 * Node's HTTP/2 response waits for trailers after the body, so the end of the stream would reach the client in a second
 * write, one turn of the event loop later. The stream itself sends everything at once.
 */
function endWith(response: AnyResponse, body: Buffer | undefined): void {
  const hasBody = body !== undefined && body.length > 0;
  if (hasBody && 'stream' in response && !response.stream.closed && !response.stream.destroyed) {
    response.stream.respond({ ...response.getHeaders(), ':status': response.statusCode });
    response.stream.end(body);
    return;
  }
  if (hasBody) writeChunk(response, body);
  response.end();
}

/** Data that a slow client has not read stays in memory, so the request's deadline also applies to sending it. */
async function untilTaken({ response, signal }: Exchange, written?: Promise<void>): Promise<void> {
  if (signal.aborted || response.destroyed) return;
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const done = (): void => resolve(undefined);
  void written?.then(done);
  const cut = (): void => {
    response.destroy();
    done();
  };
  const stream = response as Writable; // both response types are writable streams
  stream.once('finish', done).once('close', done);
  signal.addEventListener('abort', cut, { once: true });
  await promise;
  signal.removeEventListener('abort', cut);
  stream.off('finish', done).off('close', done);
}

/** Returns a view of existing bytes, so that a large list is not copied. */
function bytesOf(body: Uint8Array | string): Buffer {
  return typeof body === 'string'
    ? Buffer.from(body)
    : Buffer.from(body.buffer, body.byteOffset, body.length);
}

export function commonHeaders({ warnings, auditId }: Exchange): Record<string, string> {
  const texts = limitWarnings([...warnings]).map((text) => `299 - "${escapeQuoted(text)}"`);
  return {
    'audit-id': auditId,
    'cache-control': 'no-cache, private',
    ...(texts.length === 0 ? {} : { warning: texts.join(', ') }),
  };
}

/**
 * An oversized header makes clients fail the whole response, so long warnings are truncated, and then the last ones
 * dropped.
 */
function limitWarnings(texts: readonly string[]): readonly string[] {
  const length = texts.reduce((sum, text) => sum + text.length, 0);
  if (length <= maxWarnings.total) return texts;
  const cut = texts.map((text) => text.slice(0, maxWarnings.each));
  let capacity = maxWarnings.total;
  return cut.filter((text) => (capacity -= text.length) >= 0);
}

function escapeQuoted(text: string): string {
  // Header values are Latin-1 without control characters; anything else would fail the whole answer.
  return text.replace(/[^\x20-\x7e]/g, '?').replace(/["\\]/g, String.raw`\$&`);
}

function isWorthPacking({ isFinal }: HttpResponse, { length }: Buffer): boolean {
  return isFinal !== true && length > gzipThresholdBytes;
}

function acceptsGzip({ request }: Exchange): boolean {
  return /\bgzip\b/.test(headerOf(request, 'accept-encoding') ?? '');
}
