import type { IncomingHttpHeaders } from 'node:http';

/**
 * Whether a page of another origin made a browser send this request, to which the browser adds cookies and a client
 * certificate. Other clients send neither header, and a WebSocket request may have only `Origin`.
 */
export function isCrossSite(headers: IncomingHttpHeaders, ownOrigin: string | undefined): boolean {
  const { origin, 'sec-fetch-site': site, upgrade } = headers;
  if (site !== undefined && site !== 'same-origin' && site !== 'none') return true;
  // The browser's `Sec-Fetch-Site` also holds behind a proxy that changes `Host`.
  if (origin === undefined || (site === 'same-origin' && upgrade === undefined)) return false;
  return ownOrigin === undefined || URL.parse(origin)?.origin !== ownOrigin;
}
