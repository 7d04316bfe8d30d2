import { createRemoteJWKSet, customFetch } from 'jose';
import { Agent, fetch as undiciFetch } from 'undici';
import type { ClusterOidc } from '../../api/generated/cluster.ts';

/** An identity provider, as it describes itself. */
export interface Provider {
  readonly keys: ReturnType<typeof createRemoteJWKSet>;
  readonly authorizationUrl: string | undefined;
  /** Absent where it does not say which it has. */
  readonly scopes: readonly unknown[] | undefined;
  /** Exchanges the code that a browser has brought for an ID token, which is not verified yet. */
  redeem(form: Readonly<Record<string, string>>): Promise<string>;
}

type Configuration = Partial<
  Record<'authorization_endpoint' | 'issuer' | 'jwks_uri' | 'token_endpoint', string>
> & { readonly scopes_supported?: unknown };

const answerMs = 5_000;
const mostBytes = 1024 * 1024;

export async function discoverProvider({ issuerURL, caBundle }: Readonly<ClusterOidc>): Promise<Provider> {
  const dispatcher = new Agent({
    allowH2: false,
    maxResponseSize: mostBytes,
    connect: { ...(caBundle === undefined ? {} : { ca: caBundle }), timeout: answerMs },
  });
  const ask = (url: string, init: Parameters<typeof undiciFetch>[1] = {}) =>
    undiciFetch(url, { ...init, dispatcher, signal: AbortSignal.timeout(answerMs) });
  const url = `${issuerURL.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const response = await ask(url);
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  const configuration = (await response.json()) as Configuration; // what is no URL fails where it is used
  const {
    issuer,
    jwks_uri: keysUrl,
    token_endpoint: tokenUrl = '',
    scopes_supported: scopes,
  } = configuration;
  if (issuer !== issuerURL || keysUrl === undefined) {
    throw new Error(`${url} is not the configuration of the issuer ${issuerURL}`);
  }
  return {
    keys: createRemoteJWKSet(new URL(keysUrl), {
      timeoutDuration: answerMs,
      // eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment -- undici's own Response has the same shape
      [customFetch]: (keys: string) => ask(keys),
    }),
    authorizationUrl: configuration.authorization_endpoint,
    scopes: Array.isArray(scopes) ? scopes : undefined,
    async redeem(form) {
      if (!tokenUrl.startsWith('https://'))
        throw new Error('the provider names no token_endpoint with https');
      const answer = await ask(tokenUrl, {
        method: 'POST',
        body: new URLSearchParams(form),
        redirect: 'error',
      });
      // A parser's message would quote the answer, with its tokens.
      const body = (await answer.json().catch(() => null)) as { id_token?: unknown; error?: unknown } | null;
      if (answer.ok && typeof body?.id_token === 'string') return body.id_token;
      const why = typeof body?.error === 'string' ? body.error.slice(0, 100) : 'no ID token';
      throw new Error(`${tokenUrl} answered ${answer.status}: ${why}`);
    },
  };
}
