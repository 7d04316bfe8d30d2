import { Readable } from 'node:stream';
import { findProxy } from './find-proxy.ts';
import type { OutboundLimits, OutboundResponse } from './send-request.ts';

export type OutboundInit = OutboundLimits &
  Pick<RequestInit, 'body' | 'headers' | 'method' | 'redirect' | 'signal'> & {
    /** Ignores the proxy settings. */
    readonly isDirect?: true;
  };

export const redirectStatuses: readonly number[] = [301, 302, 303, 307, 308];
export const maxRedirects = 5;

/**
 * `fetch` for servers outside the cluster that an administrator has named: it uses the proxy settings and the host's CAs.
 * Unlike `fetch`, it decodes only with `gzip`, and follows only redirects of GET and HEAD that do not leave https.
 * Read or cancel the body. Never use it between members, or for a URL that a tenant chose.
 */
export async function fetchOutbound(
  input: Request | URL | string,
  init: OutboundInit = {},
): Promise<Response> {
  if (input instanceof Request) throw new TypeError('fetchOutbound takes a URL, not a Request');
  const url = new URL(input);
  const method = init.method?.toUpperCase() ?? 'GET';
  const signal = init.signal ?? new AbortController().signal;
  try {
    if (!/^https?:$/.test(url.protocol)) throw new Error(`${url.protocol} is not supported`);
    return toResponse(await follow(url, { ...init, method, signal }));
  } catch (cause) {
    signal.throwIfAborted();
    // The message omits the URL's query, which may hold a signature.
    throw new Error(`${method} ${url.origin}${url.pathname}`, { cause });
  }
}

async function follow(
  first: URL,
  init: OutboundInit & { readonly method: string; readonly signal: AbortSignal },
): Promise<OutboundResponse> {
  const { sendRequest } = await import('./send-request.ts');
  const headers = new Headers(init.headers);
  const body = await encodeBody(init.body, headers);
  let url = first;
  for (let hops = 0; hops <= maxRedirects; hops += 1) {
    const answer = await sendRequest(url, {
      ...init,
      body,
      headers: Object.fromEntries(headers),
      proxy: init.isDirect ? undefined : findProxy(url),
    });
    if (init.redirect === 'manual' || !redirectStatuses.includes(answer.status)) return answer;
    answer.body.destroy();
    if (init.redirect === 'error' || !['GET', 'HEAD'].includes(init.method))
      throw new Error(`the server answered ${answer.status}, a redirect, which is not followed`);
    const next = findRedirect(url, answer);
    if (next.origin !== url.origin) for (const name of ['authorization', 'cookie']) headers.delete(name);
    url = next;
  }
  throw new Error(`the server redirects more than ${maxRedirects} times`);
}

function findRedirect(from: URL, { headers: { location } }: OutboundResponse): URL {
  const next = location === undefined ? null : URL.parse(location, from.href);
  if (next === null) throw new Error('the server redirects to no valid URL');
  if (next.protocol === 'https:' || next.protocol === from.protocol) return next;
  throw new Error(`the server redirects to ${next.protocol}`);
}

async function encodeBody(body: OutboundInit['body'], headers: Headers): Promise<Uint8Array | undefined> {
  // Bytes are passed through unchanged, because a part of a backup upload is too large to copy.
  if (body === undefined || body === null || body instanceof Uint8Array) return body ?? undefined;
  const encoded = new Response(body);
  const type = encoded.headers.get('content-type');
  if (type !== null && !headers.has('content-type')) headers.set('content-type', type);
  return new Uint8Array(await encoded.arrayBuffer());
}

function toResponse({ status, headers, body }: OutboundResponse): Response {
  const isValid = status >= 200 && status <= 599;
  if (isValid && ![204, 205, 304].includes(status))
    return new Response(Readable.toWeb(body), { status, headers });
  body.destroy();
  if (!isValid) throw new Error(`the server answered with the invalid HTTP status ${status}`);
  return new Response(null, { status, headers });
}
