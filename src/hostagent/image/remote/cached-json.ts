import { text as readText } from 'node:stream/consumers';
import type { OutboundResponse } from '../../../base/net/outbound/send-request.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { mebibyte } from '../../../base/sizes.ts';
import { HostError } from '../../exec/host-error.ts';
import { openUrl, type HttpClientDeps } from './open-url.ts';

export interface JsonRequest {
  readonly url: string;
  /** Bypasses the cache's grace period, in which a recent copy without an ETag or Last-Modified is used unchecked. */
  readonly isFresh: boolean;
  readonly signal: AbortSignal;
}

interface Copy<T> {
  readonly value: T;
  /** The headers for a conditional request. Empty if the server sends no validators. */
  readonly headers: Readonly<Record<string, string>>;
  readonly fetchedAtMs: number;
  cancelExpiry?: () => void;
}

/** The size limit after decompression. */
const maxBytes = 128 * mebibyte;
const trustedMs = 60_000;
const keptMs = 3_600_000;

/** Returns a reader of JSON files that keeps only what `reduce` returns, until an hour after its last use. */
export function createCachedJson<T>(
  reduce: (document: unknown) => T,
): (web: HttpClientDeps, request: JsonRequest) => Promise<T> {
  const copies = new Map<string, Copy<T>>();
  const running = new Map<string, Promise<unknown>>();

  async function refresh(web: HttpClientDeps, request: JsonRequest): Promise<T> {
    const { url } = request;
    const known = copies.get(url);
    const copy = await fetchCopy(web, request, known, reduce);
    known?.cancelExpiry?.();
    copy.cancelExpiry = web.clock.after(keptMs, () => copies.delete(url));
    copies.set(url, copy);
    return copy.value;
  }

  return async (web, request) => {
    const { url, signal } = request;
    // Requests for one URL run one at a time, so that simultaneous launches download and parse a list only once.
    for (let other = running.get(url); other !== undefined; other = running.get(url))
      await raceWithAbort(other, signal);
    const result = refresh(web, request).finally(() => running.delete(url));
    running.set(url, Promise.allSettled([result]));
    return result;
  };
}

async function fetchCopy<T>(
  web: HttpClientDeps,
  { url, isFresh, signal }: JsonRequest,
  known: Copy<T> | undefined,
  reduce: (document: unknown) => T,
): Promise<Copy<T>> {
  const fetchedAtMs = web.clock.monotonicMs();
  const headers = known?.headers ?? {};
  const isTrusted = !isFresh && Object.keys(headers).length === 0;
  if (known !== undefined && isTrusted && fetchedAtMs - known.fetchedAtMs < trustedMs) return known;
  const answer = await openUrl(web, url, { headers, gzip: true, maxBytes, signal });
  if (known !== undefined && answer.status === 304) {
    answer.body.destroy();
    return known;
  }
  return { value: reduce(await readJson(url, answer)), headers: findValidators(answer), fetchedAtMs };
}

async function readJson(url: string, { body }: OutboundResponse): Promise<unknown> {
  const text = await readText(body).catch((cause: unknown) => {
    throw new HostError('Unavailable', `fetching ${url}`, { cause });
  });
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new HostError('NotSupported', `reading ${url}: it is not JSON`, { cause });
  }
}

function findValidators({ headers }: OutboundResponse): Readonly<Record<string, string>> {
  const { etag, date = '', 'last-modified': modified = '' } = headers;
  if (etag !== undefined) return { 'if-none-match': etag };
  // A file that was modified in the second of the response may change again without a new Last-Modified.
  return Date.parse(modified) < Date.parse(date) ? { 'if-modified-since': modified } : {};
}
