import { randomUUID } from 'node:crypto';
import { systemClock } from '../../../base/clock.ts';
import { fetchOutbound } from '../../../base/net/outbound/fetch-outbound.ts';
import { sanitizeAndTruncateLine } from '../../../base/sanitize-line.ts';
import { HostRequestRefusedError } from '../host-provider.ts';
import type { MaasServer } from './maas-server.ts';

export interface MaasRequest {
  /** The request's path below `api/2.0/`, including the query. */
  readonly path: string;
  /** If set, the request is a POST. */
  readonly form?: readonly (readonly [string, string])[];
}

const maxBytes = 8 * 1024 * 1024;

/** Calls MAAS's API 2.0, and returns the parsed JSON. */
export async function callMaasApi(
  server: MaasServer,
  request: MaasRequest,
  limitMs = 120_000,
): Promise<unknown> {
  const doing = `asking MAAS at ${server.url} for ${/\bop=(\w+)/.exec(request.path)?.[1] ?? 'machines'}`;
  const { status, text } = await exchange(server, request, limitMs).catch((error: unknown) => {
    throw new Error(doing, { cause: error });
  });
  if (status === 200) return parseAnswer(text, doing);
  const advice = status === 401 ? ' (the key was rejected, or the clocks differ)' : '';
  const message = `${doing}: it returned ${status}${advice}: ${redactMaasText(server, text)}`;
  // After a gateway error, the server behind it may still have carried out the request.
  throw status < 500 && status !== 408 && status !== 429
    ? new HostRequestRefusedError(message)
    : new Error(message);
}

/** Redacts a server's text, which may echo the request: the key, or user data with a token. */
export function redactMaasText({ key }: MaasServer, text: string): string {
  const keyless = key.split(':').reduce((rest, part) => rest.replaceAll(part, '…'), text);
  return sanitizeAndTruncateLine(keyless.replace(/[A-Za-z0-9+/=%]{60,}/g, '…'), 300);
}

async function exchange(server: MaasServer, { path, form }: MaasRequest, limitMs: number) {
  const body = new FormData();
  for (const [name, value] of form ?? []) body.append(name, value);
  const response = await fetchOutbound(`${server.url.replace(/(\/api\/2\.0)?\/*$/, '')}/api/2.0/${path}`, {
    ...(form !== undefined && { method: 'POST', body }),
    headers: { accept: 'application/json', authorization: sign(server.key) },
    // The signature contains the secret itself, so neither a redirect nor a proxy may get it.
    redirect: 'manual',
    isDirect: true,
    signal: AbortSignal.timeout(limitMs),
    idleMs: limitMs,
    gzip: true,
    maxBytes,
  });
  return { status: response.status, text: await response.text() };
}

/** PLAINTEXT of RFC 5849, 3.4.4; the consumer has no secret. */
function sign(key: string): string {
  const [consumer = '', token = '', secret = ''] = key.split(':');
  const fields = {
    version: '1.0',
    signature_method: 'PLAINTEXT',
    consumer_key: consumer,
    token,
    signature: `&${secret}`,
    nonce: randomUUID(),
    timestamp: String(Math.floor(systemClock.now() / 1_000)),
  };
  const pairs = Object.entries(fields).map(([name, value]) => `oauth_${name}="${encodeURIComponent(value)}"`);
  return `OAuth ${pairs.join(', ')}`;
}

function parseAnswer(text: string, doing: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(`${doing}: the response is not JSON; the URL of a MAAS server usually ends with /MAAS`);
  }
}
