import { secrets, type Secret } from '../api/builtin.ts';
import { encodeSecretText } from '../api/formats/secret-text.ts';
import type { ClusterProxy } from '../api/generated/cluster.ts';
import { systemNamespace } from '../api/names.ts';
import { parseProxy, type ProxyCredentials } from '../base/net/outbound/choose-proxy.ts';
import { UsageError } from '../base/usage-error.ts';

/** LXD's keys, and their fields in the Cluster's `spec.proxy`. */
export const proxyKeys: ReadonlyMap<string, 'http' | 'https' | 'ignoreHosts'> = new Map([
  ['core.proxy_http', 'http'],
  ['core.proxy_https', 'https'],
  ['core.proxy_ignore_hosts', 'ignoreHosts'],
]);

export const proxySecretRef = { namespace: systemNamespace, name: 'proxy-credentials' };

export interface ProxyChange {
  /** A merge patch of `spec.proxy`. */
  readonly proxy: { readonly [K in keyof ClusterProxy]?: ClusterProxy[K] | null };
  /** Holds the credentials that a URL contained, because any viewer can read the Cluster. */
  readonly secret?: Secret;
}

/** Returns undefined if `values` has no proxy key. As in LXD, an empty value unsets a key. */
export function translateProxyKeys(values: ReadonlyMap<string, string | undefined>): ProxyChange | undefined {
  const given = [...proxyKeys]
    .filter(([key]) => values.has(key))
    .map(([key, field]) => ({ field, ...readValue(key, values.get(key)?.trim() ?? '') }));
  if (given.length === 0) return undefined;
  const proxy = Object.fromEntries(given.map(({ field, value }) => [field, value]));
  const logins = given.filter(({ value }) => typeof value === 'string').map(({ credentials }) => credentials);
  if (new Set(logins.map((login) => JSON.stringify(login))).size > 1)
    throw new UsageError('core.proxy_http and core.proxy_https must have the same user and password');
  const [login] = logins;
  if (login === undefined) return { proxy };
  const data = { username: encodeSecretText(login.username), password: encodeSecretText(login.password) };
  return {
    proxy: { ...proxy, credentialsSecretName: proxySecretRef.name },
    secret: { apiVersion: secrets.apiVersion, kind: secrets.kind, metadata: proxySecretRef, data },
  };
}

/** Both proxies share one login. Throws if a change of one URL would send credentials to a proxy that they were not given for. */
export function checkSharedProxyCredentials(stored: ClusterProxy, { proxy, secret }: ProxyChange): void {
  if (secret === undefined && stored.credentialsSecretName !== proxySecretRef.name) return;
  for (const [changed, kept] of [
    ['http', 'https'],
    ['https', 'http'],
  ] as const) {
    const url = proxy[changed];
    const other = kept in proxy ? undefined : stored[kept];
    if (typeof url === 'string' && other !== undefined && url !== other)
      throw new UsageError(
        `core.proxy_${kept} names another proxy, and both would get the same user and password; set both keys in one command`,
      );
  }
}

function readValue(
  key: string,
  text: string,
): { value: string[] | string | null; credentials?: ProxyCredentials | undefined } {
  if (text === '') return { value: null };
  if (proxyKeys.get(key) === 'ignoreHosts') return { value: [...new Set(text.match(/[^\s,]+/g))] };
  const proxy = parseProxy(text);
  // The message omits the value, which may contain a password.
  if (proxy === undefined)
    throw new UsageError(
      `${key} is not a valid proxy; write http://[USER:PASSWORD@]HOST:PORT, with special characters percent-encoded`,
    );
  return { value: proxy.origin, credentials: proxy.credentials };
}
