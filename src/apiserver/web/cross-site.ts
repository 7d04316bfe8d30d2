import type { IncomingHttpHeaders } from 'node:http';
import { isPagePath, webPaths } from '../../api/access/web-session.ts';
import { apiError } from '../../api/api-error.ts';
import { isCrossSite } from '../../base/net/is-cross-site.ts';
import { type AnyRequest, type Exchange, headerOf } from '../http/exchange.ts';

/** Runs before authentication, so it applies to every credential. Other sites may only link to our page. */
export function refuseCrossSite(exchange: Exchange): void {
  const { request, method, url } = exchange;
  const { origin, 'sec-fetch-site': site } = request.headers;
  if ((origin ?? site) === undefined || !isCrossSite(request.headers, originOf(request))) return;
  if (isPythonWebSocket(request.headers, originOf(request))) return;
  const isEntrance = isPagePath(url.pathname) || url.pathname === webPaths.callback || isEntryPage(exchange);
  if (method === 'GET' && isEntrance) return;
  throw apiError('Forbidden', 'cross-site request refused: only the page at /ui/ may send it');
}

/** Headers that a browser adds to a WebSocket handshake, and that a page can neither set nor remove. */
const browserHeaders = [
  'user-agent',
  'accept-language',
  'cache-control',
  'pragma',
  'cookie',
  'sec-fetch-site',
];

/**
 * Python's websocket-client 1.2 sends `Origin: http://HOST:PORT` over TLS. That origin alone proves nothing: an attacker
 * on the network can serve a page from it without a certificate. So the request must also lack every header of a browser.
 */
function isPythonWebSocket(headers: IncomingHttpHeaders, ownOrigin: string | undefined): boolean {
  return (
    headers.upgrade?.toLowerCase() === 'websocket' &&
    browserHeaders.every((name) => headers[name] === undefined) &&
    !isCrossSite({ ...headers, origin: headers.origin?.replace(/^http:/, 'https:') }, ownOrigin)
  );
}

/** Whether a browser is requesting the server's root path, `/`. */
export function isEntryPage({ request, method, url }: Exchange): boolean {
  return (
    url.pathname === '/' && method === 'GET' && headerOf(request, 'accept')?.includes('text/html') === true
  );
}

/** Returns this member's origin as the client addresses it. */
export function originOf(request: AnyRequest): string | undefined {
  return URL.parse(`https://${headerOf(request, ':authority') ?? headerOf(request, 'host') ?? ''}`)?.origin;
}
