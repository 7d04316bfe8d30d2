import type { OutboundResponse } from '../../../base/net/outbound/send-request.ts';
import { mebibyte } from '../../../base/sizes.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { openUrl, type HttpClientDeps } from './open-url.ts';

export interface WantedFile {
  readonly url: string;
  /** The exact size, if it is known. */
  readonly sizeBytes?: number;
  /** The maximum size. */
  readonly maxBytes: number;
  /** Receives what `fetchFileVersionTag` would return. */
  readonly onIdentified?: (identity: string) => void;
}

const maxCuts = 20;
const resumeMs = 1_000;

interface Place {
  received: number;
  /** The validator for `If-Range`, by which the server checks that the file is unchanged. */
  mark: string | undefined;
}

/**
 * Yields a file in chunks. After a broken connection it resumes, if the server can confirm that the file is
 * unchanged. Otherwise it throws, and the caller must start again.
 */
export async function* download(
  web: HttpClientDeps,
  wanted: WantedFile,
  report: ReportProgress,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const place: Place = { received: 0, mark: undefined };
  for (let cuts = 0; ; cuts += 1) {
    try {
      yield* receive(web, wanted, { place, report }, signal);
      return;
    } catch (cause) {
      signal.throwIfAborted();
      if (isHostError(cause, 'NotSupported')) throw cause;
      if (place.mark === undefined || cuts === maxCuts) {
        const doing = `fetching ${wanted.url}: the connection closed after ${place.received} bytes`;
        throw place.received === 0 ? cause : new HostError('Unavailable', doing, { cause });
      }
    }
    await web.clock.sleep(resumeMs, signal);
  }
}

/** Reads from one connection, until the file ends or the connection breaks. */
async function* receive(
  web: HttpClientDeps,
  wanted: WantedFile,
  { place, report }: { readonly place: Place; readonly report: ReportProgress },
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const { url, sizeBytes, maxBytes } = wanted;
  const { received, mark } = place;
  const headers = received === 0 ? {} : { range: `bytes=${received}-`, 'if-range': mark ?? '' };
  const answer = await openUrl(web, url, { headers, signal });
  wanted.onIdentified?.(identityOf(answer));
  place.mark = markOf(answer);
  if (received > 0 && !continuesAt(answer, received)) {
    answer.body.destroy();
    place.mark = undefined;
    throw new Error('its server cannot resume the download');
  }
  const totalBytes = sizeBytes ?? received + Number(answer.headers['content-length'] ?? Number.NaN);
  for await (const chunk of answer.body as AsyncIterable<Buffer>) {
    place.received += chunk.length;
    if (totalBytes > maxBytes || place.received > Math.min(sizeBytes ?? maxBytes, maxBytes)) {
      throw new HostError(
        'NotSupported',
        `fetching ${url}: it is longer than ${sizeBytes ?? maxBytes} bytes`,
      );
    }
    const total = Number.isSafeInteger(totalBytes) ? totalBytes : undefined;
    report(describeProgress(place.received, totalBytes), { done: place.received, total });
    yield chunk;
  }
  if (sizeBytes !== undefined && place.received < sizeBytes) throw new Error('it ended too early');
}

/** Returns a text that changes when the server's file does, without downloading the file. */
export async function fetchFileVersionTag(
  web: HttpClientDeps,
  url: string,
  signal: AbortSignal,
): Promise<string> {
  // Uses GET, because a signed URL is not valid for HEAD.
  const answer = await openUrl(web, url, { headers: { range: 'bytes=0-0' }, signal });
  answer.body.destroy();
  return identityOf(answer);
}

function identityOf({ headers }: OutboundResponse): string {
  const size = headers['content-range']?.split('/')[1] ?? headers['content-length'];
  return [headers['etag'], headers['last-modified'], size].join(' ');
}

function markOf({ headers }: OutboundResponse): string | undefined {
  const { etag } = headers;
  return etag === undefined || etag.startsWith('W/') ? headers['last-modified'] : etag;
}

function continuesAt({ status, headers }: OutboundResponse, received: number): boolean {
  return status === 206 && headers['content-range']?.startsWith(`bytes ${received}-`) === true;
}

function describeProgress(received: number, total: number): string {
  const mebibytes = (bytes: number): number => Math.ceil(bytes / mebibyte);
  return Number.isNaN(total)
    ? `${mebibytes(received)} MiB`
    : `${Math.floor((100 * received) / total)} % of ${mebibytes(total)} MiB`;
}
