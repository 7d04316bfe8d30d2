import { secrets, type Secret } from '../../api/builtin.ts';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import type { ClusterProxy } from '../../api/generated/cluster.ts';
import { systemNamespace } from '../../api/names.ts';
import { parseProxy, type ProxyCredentials } from '../../base/net/outbound/choose-proxy.ts';
import { UsageError } from '../usage-error.ts';

/** LXD's keys, and their fields in the Cluster's `spec.proxy`. */
export const proxyKeys: ReadonlyMap<string, 'http' | 'https' | 'ignoreHosts'> = new Map([
  ['core.proxy_http', 'http'],
  ['core.proxy_https', 'https'],
  ['core.proxy_ignore_hosts', 'ignoreHosts'],
]);

export const proxySecretPlace = { namespace: systemNamespace, name: 'proxy-credentials' };

export interface ProxyChange {
  /** A merge patch of `spec.proxy`. */
  readonly proxy: { readonly [K in keyof ClusterProxy]?: ClusterProxy[K] | null };
  /** Holds the credentials that a URL contained: any viewer can read the Cluster. */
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
    proxy: { ...proxy, credentialsSecretName: proxySecretPlace.name },
    secret: { apiVersion: secrets.apiVersion, kind: secrets.kind, metadata: proxySecretPlace, data },
  };
}

function readValue(
  key: string,
  text: string,
): { value: string[] | string | null; credentials?: ProxyCredentials | undefined } {
  if (text === '') return { value: null };
  if (proxyKeys.get(key) === 'ignoreHosts') return { value: [...new Set(text.match(/[^\s,]+/g))] };
  const proxy = parseProxy(text);
  // The value is not quoted: it may contain a password.
  if (proxy === undefined)
    throw new UsageError(
      `${key} is not a valid proxy; write http://[USER:PASSWORD@]HOST:PORT, with special characters percent-encoded`,
    );
  return { value: proxy.origin, credentials: proxy.credentials };
}
