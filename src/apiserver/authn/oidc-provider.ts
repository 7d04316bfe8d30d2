import type { JSONWebKeySet, JWTVerifyGetKey } from 'jose';
import type { ClusterOidc } from '../../api/generated/cluster.ts';
import { systemClock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { asObject, asText, asTexts, parseJson, type JsonObject } from '../../base/json-object.ts';
import { fetchOutbound, type OutboundInit } from '../../base/net/outbound/fetch-outbound.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { createKeyCache, type KeyCacheDeps } from './oidc-keys.ts';

type Form = Readonly<Record<string, string>>;
type Settings = Readonly<Pick<ClusterOidc, 'caBundle' | 'issuerURL'>>;

/** An identity provider, as its discovery document describes it. */
export interface OidcProvider {
  readonly keys: JWTVerifyGetKey;
  readonly authorizationUrl: string | undefined;
  /** Absent if the provider does not list its scopes. */
  readonly scopes: readonly unknown[] | undefined;
  /** Exchanges an authorization code for an ID token, which is not yet verified. */
  redeem(form: Form, clientSecret?: string): Promise<string>;
}

interface Answer {
  readonly status: number;
  /** The response's body, or an empty object if it is not a JSON object. */
  readonly body: JsonObject;
}

const answerMs = 5_000;
const maxBytes = 1024 * 1024;

export async function discoverProvider(
  settings: Settings,
  cacheDeps: Omit<KeyCacheDeps, 'fetchKeys'> = { clock: systemClock, onStale: () => undefined },
): Promise<OidcProvider> {
  let configuration = await fetchConfiguration(settings);
  const fetchKeys = async (): Promise<JSONWebKeySet> => {
    const url = asText(configuration['jwks_uri']);
    const { status, body } = await ask(url, settings);
    if (status !== 200 || !Array.isArray(body['keys']))
      throw new Error(`${url} answered ${status} without keys`);
    return body as unknown as JSONWebKeySet; // createLocalJWKSet validates the keys
  };
  // Repeats discovery after a failed fetch. A provider that has changed its `jwks_uri` would otherwise appear to be down, and
  // its former keys would stay valid.
  const fetchMovedKeys = async (error: unknown): Promise<JSONWebKeySet> => {
    const before = configuration['jwks_uri'];
    configuration = await fetchConfiguration(settings).catch(() => configuration);
    if (configuration['jwks_uri'] === before) throw error;
    return fetchKeys();
  };
  const { authorization_endpoint: authorizationUrl, scopes_supported: scopes } = configuration;
  return {
    keys: createKeyCache({ ...cacheDeps, fetchKeys: () => fetchKeys().catch(fetchMovedKeys) }),
    authorizationUrl: typeof authorizationUrl === 'string' ? authorizationUrl : undefined,
    scopes: Array.isArray(scopes) ? scopes : undefined,
    redeem: (form, clientSecret) => redeem(configuration, settings, form, clientSecret),
  };
}

async function fetchConfiguration(settings: Settings): Promise<JsonObject> {
  const { issuerURL } = settings;
  const url = `${issuerURL.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { status, body } = await ask(url, settings);
  if (status !== 200) throw new Error(`${url} answered ${status}`);
  if (body['issuer'] !== issuerURL || !URL.canParse(asText(body['jwks_uri'])))
    throw new Error(`${url} is not the configuration of the issuer ${issuerURL}`);
  return body;
}

async function redeem(
  configuration: JsonObject,
  settings: Settings,
  form: Form,
  secret: string | undefined,
): Promise<string> {
  const url = asText(configuration['token_endpoint']);
  if (!url.startsWith('https://')) throw new Error('the provider has no https token_endpoint');
  const methods = asTexts(configuration['token_endpoint_auth_methods_supported']);
  const problems = new Set<string>();
  for (const init of listAttempts(form, secret, methods)) {
    const { status, body } = await ask(url, settings, { ...init, method: 'POST', redirect: 'error' });
    if (status === 200 && typeof body['id_token'] === 'string') return body['id_token'];
    const said = [body['error'], body['error_description']].map(asText).filter((text) => text !== '');
    const why = said.map((text) => (secret === undefined ? text : text.replaceAll(secret, '***'))).join(': ');
    problems.add(`${status}: ${sanitizeAndTruncateLine(why, 500) || 'no ID token'}`);
    if (status !== 401 && body['error'] !== 'invalid_client') break;
  }
  throw new Error(`${url} answered ${[...problems].join('; then ')}`);
}

/** Returns a token request for each client authentication method to try: the provider may accept only one that it lists. */
function listAttempts(
  form: Form,
  secret: string | undefined,
  methods: readonly string[],
): readonly OutboundInit[] {
  if (secret === undefined) return [{ body: new URLSearchParams(form) }];
  const pair = [form['client_id'] ?? '', secret].map((text) => encodeURIComponent(text)).join(':');
  const attempts = Object.entries({
    client_secret_basic: {
      body: new URLSearchParams(form),
      headers: { authorization: `Basic ${btoa(pair)}` },
    },
    client_secret_post: { body: new URLSearchParams({ ...form, client_secret: secret }) },
  });
  const listed = attempts.filter(([method]) => methods.includes(method));
  return (listed.length > 0 ? listed : attempts).map(([, init]) => init);
}

async function ask(url: string, { caBundle }: Settings, init: OutboundInit = {}): Promise<Answer> {
  using deadline = createDeadline(systemClock, answerMs, `waiting for ${url}`);
  const response = await fetchOutbound(url, {
    ...init,
    caBundle,
    maxBytes,
    gzip: true,
    signal: deadline.signal,
  });
  const text = await response.text().catch((cause: unknown) => {
    throw new Error(`reading ${url}`, { cause });
  });
  return { status: response.status, body: asObject(parseJson(text)) };
}
