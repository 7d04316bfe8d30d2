import type { ImageRemote } from '../../../api/generated/image-remote.ts';
import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { maxRedirects, redirectStatuses } from '../../../base/net/outbound/fetch-outbound.ts';
import type { OutboundRequest, OutboundResponse } from '../../../base/net/outbound/send-request.ts';
import { findProxy } from '../../../base/net/outbound/find-proxy.ts';
import { HostError } from '../../exec/host-error.ts';
import { NotFetchedError } from '../not-fetched-error.ts';
import { findRoute, type UrlProvenance } from './find-route.ts';

export interface HttpClientDeps {
  readonly clock: Clock;
  readonly listRemotes: () => readonly ImageRemote[];
}

export type UrlRequest = Pick<OutboundRequest, 'gzip' | 'headers' | 'maxBytes' | 'signal'>;

const answerMs = 60_000;
const missing: readonly number[] = [401, 403, 404, 410];

/**
 * Requests a file, and returns when its body begins. Any user who can write an Image chooses the URL, and this host can
 * reach more than that user. So only URLs below a remote may have a non-public address, even after a redirect.
 */
export async function openUrl(
  web: HttpClientDeps,
  wanted: string,
  request: UrlRequest,
): Promise<OutboundResponse> {
  let url = new URL(wanted);
  const chooser = findRemote(web, url) === undefined ? 'tenant' : 'remote';
  for (let hops = 0; hops <= maxRedirects; hops += 1) {
    const answer = await ask(web, url, chooser, request);
    if (isExpected(answer, request)) return answer;
    answer.body.destroy();
    url = findRedirect(url, answer);
  }
  throw new NotFetchedError(`fetching ${wanted}: its server redirects too often`);
}

/** Whether a URL is below the directory of another URL. */
export function isUnderBaseUrl(url: URL, directory: string): boolean {
  const base = directoryUrl(directory);
  // An encoded slash or backslash could lead out of the directory once the server decodes it.
  return url.href.startsWith(base.href) && !/%2f|%5c/i.test(url.pathname);
}

export function directoryUrl(directory: string): URL {
  return new URL(directory.replace(/\/*$/, '/'));
}

function findRemote({ listRemotes }: HttpClientDeps, url: URL): ImageRemote | undefined {
  return listRemotes().find(({ spec }) => isUnderBaseUrl(url, spec.url));
}

function isExpected({ status }: OutboundResponse, { headers = {} }: UrlRequest): boolean {
  if (status === 304) return 'if-none-match' in headers || 'if-modified-since' in headers;
  return status === 200 || status === 206;
}

function findRedirect(url: URL, { status, headers }: OutboundResponse): URL {
  const next = redirectStatuses.includes(status) ? URL.parse(headers['location'] ?? '', url.href) : null;
  if (next === null) {
    // Without TLS, a proxy's own response is indistinguishable from the server's.
    const proxy = url.protocol === 'http:' ? findProxy(url) : undefined;
    const who = proxy === undefined ? 'its server' : `its server, or the proxy ${proxy.origin},`;
    const doing = `fetching ${url.href}: ${who} answered ${status}`;
    throw missing.includes(status) ? new NotFetchedError(doing) : new HostError('Unavailable', doing);
  }
  if (next.protocol === 'https:' || next.protocol === url.protocol) return next;
  throw new NotFetchedError(`fetching ${url.href}: its server redirects to ${next.protocol}`);
}

async function ask(
  web: HttpClientDeps,
  url: URL,
  chooser: UrlProvenance,
  request: UrlRequest,
): Promise<OutboundResponse> {
  const { sendRequest } = await import('../../../base/net/outbound/send-request.ts');
  const remote = findRemote(web, url);
  const deadline = createDeadline(web.clock, answerMs, `waiting for ${url.host}`, request.signal);
  const { signal } = deadline;
  try {
    const route = await findRoute(url, remote === undefined ? chooser : 'administrator', signal);
    const answer = await sendRequest(url, { ...request, ...route, caBundle: remote?.spec.caBundle, signal });
    deadline.lift();
    answer.body.once('close', () => deadline[Symbol.dispose]());
    return answer;
  } catch (cause) {
    deadline[Symbol.dispose]();
    request.signal.throwIfAborted();
    throw cause instanceof HostError
      ? cause
      : new HostError('Unavailable', `fetching ${url.href}`, { cause });
  }
}
