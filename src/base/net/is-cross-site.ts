import type { IncomingHttpHeaders } from 'node:http';

/**
 * Whether a page of another origin has made a browser send this, which then adds cookies and a client certificate by itself.
 * Programs send neither header, and a WebSocket may come with `Origin` alone.
 */
export function isCrossSite(headers: IncomingHttpHeaders, ownOrigin: string | undefined): boolean {
  const { origin, 'sec-fetch-site': site, upgrade } = headers;
  if (site !== undefined && site !== 'same-origin' && site !== 'none') return true;
  // The browser's own word also holds behind a proxy that changes `Host`.
  if (origin === undefined || (site === 'same-origin' && upgrade === undefined)) return false;
  return ownOrigin === undefined || URL.parse(origin)?.origin !== ownOrigin;
}
