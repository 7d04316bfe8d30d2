import type { Client } from 'acme-client';
import type { AcmeSettings } from '../../api/cluster/acme.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { fetchOutbound } from '../../base/net/outbound/fetch-outbound.ts';

/** The CA is rate-limiting us. */
export class RateLimitedError extends Error {
  override readonly name = 'LimitedError';
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs: number) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

export interface AcmeSession {
  readonly authority: Client;
  readonly createRequest: (domains: readonly string[], keyPem: string) => Promise<Buffer>;
}

const requestMs = 30_000;
const maxBytes = 256 * 1_024;
const unsaidLimitMs = 3_600_000;

/**
 * Opens an ACME session. The acme-client library has one HTTP client per process, which retries, sleeps for any Retry-After
 * and ignores abort signals. This replaces its interceptors to stop that, so only one session may exist at a time. Only the
 * leader orders certificates, so that holds.
 */
export async function openAcmeClient(
  { directoryURL, caBundle }: AcmeSettings,
  accountKey: string,
  clock: Clock,
  signal: AbortSignal,
): Promise<AcmeSession> {
  await import('reflect-metadata');
  const { default: acme } = await import('acme-client');
  const { request, response } = acme.axios.interceptors;
  request.clear();
  response.clear();
  request.use((config) => {
    if (config.url?.startsWith('https://') !== true)
      throw new Error('the ACME server returned a URL that is not https');
    config.adapter = async (sent) => {
      const { url = '', method = 'GET' } = sent;
      using deadline = createDeadline(clock, requestMs, `waiting for ${url}`, signal);
      const answer = await fetchOutbound(url, {
        method,
        caBundle,
        maxBytes,
        gzip: true,
        redirect: 'manual',
        signal: deadline.signal,
        headers: sent.headers.toJSON(true),
        body: typeof sent.data === 'string' ? sent.data : null,
      });
      const { status, statusText, headers } = answer;
      return {
        status,
        statusText,
        headers: Object.fromEntries(headers),
        data: await answer.text(),
        config: sent,
      };
    };
    return config;
  });
  response.use((answer) => {
    const { status, headers } = answer;
    const body: unknown = answer.data;
    const retryAfterMs = readRetryAfterMs(String(headers['retry-after'] ?? ''), clock.now());
    if (status !== 429 && (status !== 503 || retryAfterMs === undefined)) return answer;
    const detail =
      isJsonObject(body) && typeof body['detail'] === 'string' ? body['detail'] : `HTTP ${status}`;
    throw new RateLimitedError(
      `the ACME server's rate limit was reached: ${detail}`,
      retryAfterMs ?? unsaidLimitMs,
    );
  });
  return {
    authority: new acme.Client({ directoryUrl: directoryURL, accountKey }),
    createRequest: async (domains, keyPem) =>
      (await acme.crypto.createCsr({ altNames: [...domains] }, keyPem))[1],
  };
}

function readRetryAfterMs(header: string, nowMs: number): number | undefined {
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - nowMs;
  return ms >= 0 ? ms : undefined;
}
