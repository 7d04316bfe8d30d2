import type { LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import { hostOf, portOf } from '../../../base/net/outbound/choose-proxy.ts';
import type { Route } from '../../../base/net/outbound/dial.ts';
import { findProxy } from '../../../base/net/outbound/find-proxy.ts';
import { resolveName } from '../../../base/net/resolve-name.ts';
import { NotFetchedError } from '../not-fetched-error.ts';
import { isPublicAddress } from './is-public-address.ts';

/** Who chose a URL: an administrator, a server that an administrator named, or a tenant. */
export type UrlProvenance = 'administrator' | 'remote' | 'tenant';

const advice = 'an administrator can allow images from there with an ImageRemote';
const privateSuffixes = /(^[^.]*|\.(arpa|corp|home|internal|intranet|lan|local|localdomain|localhost))$/;

/** Returns how to reach `url`. Throws if it is not public, unless an administrator chose it (ADR 52, ADR 207). */
export async function findRoute(url: URL, chooser: UrlProvenance, signal: AbortSignal): Promise<Route> {
  const proxy = findProxy(url);
  if (chooser === 'administrator') return { proxy };
  const host = hostOf(url);
  const family = isIP(host);
  let found: readonly LookupAddress[];
  try {
    found = family === 0 ? await resolveName(host, signal) : [{ address: host, family }];
  } catch (error) {
    signal.throwIfAborted();
    if (proxy === undefined) throw error;
    if (mayProxyResolve(url, chooser)) return { proxy };
    throw new NotFetchedError(`this member cannot resolve ${host} to check that it is public; ${advice}`);
  }
  // A direct connection uses only the public addresses. A proxy may pick any address of the host name, so all must be public.
  const addresses = found.filter(({ address }) => isPublicAddress(address));
  if (addresses.length === 0 || (proxy !== undefined && addresses.length < found.length))
    throw new NotFetchedError(`${host} is not on the public Internet; ${advice}`);
  return { proxy, addresses };
}

/**
 * Whether a name that this member cannot resolve is left to the proxy. Many networks with a proxy resolve no outside names,
 * and image servers and registries redirect to mirrors and CDNs. The server must still prove its name with a certificate.
 */
export function mayProxyResolve(url: URL, chooser: UrlProvenance): boolean {
  const isTls = url.protocol === 'https:' && portOf(url) === 443;
  return chooser !== 'tenant' && isTls && !privateSuffixes.test(url.hostname.replace(/\.+$/, ''));
}
