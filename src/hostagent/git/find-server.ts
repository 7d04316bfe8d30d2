import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { GitError, type GitRequest } from '../../api/cluster/git.ts';
import { describeError } from '../../base/describe-error.ts';
import { findProxy } from '../../base/net/outbound/find-proxy.ts';
import { resolveName } from '../../base/net/resolve-name.ts';
import { isPublicAddress } from '../image/remote/is-public-address.ts';
import { isUnderBaseUrl } from '../image/remote/open-url.ts';

export interface GitServer {
  /** The repository's URL, normalized so that git parses it the same way as this module's checks. */
  readonly url: URL;
  /** The only addresses that git may use for the host name. Empty if the URL has an IP address. */
  readonly addresses: readonly string[];
  /** Present if the server is reached through a proxy. */
  readonly proxied?: { readonly isNamed: boolean };
}

/**
 * Resolves and validates the server. A tenant chooses the URL, and this host can reach more than the tenant (ADR
 * 52), so a server that is not public must be listed by an administrator.
 */
export async function findServer({
  spec,
  secret,
  servers,
}: Pick<GitRequest, 'secret' | 'servers' | 'spec'>): Promise<GitServer> {
  const url = parseUrl(spec.url);
  const isNamed = servers.some(
    (server) => URL.canParse(server) && isUnderBaseUrl(new URL(`${url.href}/`), server),
  );
  if (url.protocol === 'http:' && secret['password'] !== undefined && !isNamed) {
    throw new GitError(
      'Misconfigured',
      'over http:// a password is sent only to the gitServers of the Cluster: use https://',
    );
  }
  if (!usesProxy(url)) return { url, addresses: await findAddresses(url, isNamed, false) };
  // A server that an administrator has listed needs to be resolvable only by the proxy.
  if (!isNamed) await findAddresses(url, false, true);
  return { url, addresses: [], proxied: { isNamed } };
}

function usesProxy(url: URL): boolean {
  try {
    return url.protocol !== 'ssh:' && findProxy(url) !== undefined;
  } catch (error) {
    throw new GitError('FetchFailed', describeError(error));
  }
}

async function findAddresses(url: URL, isNamed: boolean, isProxied: boolean): Promise<readonly string[]> {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const advice = 'an administrator can add its url to spec.gitServers of the Cluster';
  const found =
    isIP(host) === 0
      ? await lookUp(host, isNamed ? lookUpAsHost : resolveName, isProxied ? `; ${advice}` : '')
      : [host];
  const own = new Set(
    Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
  );
  const open = found.filter((address) => isNamed || (isPublicAddress(address) && !own.has(address)));
  // Behind a proxy, all of the host name's addresses must be allowed, because the proxy may pick any of them.
  if (open.length >= (isProxied ? found.length : 1)) return isIP(host) === 0 ? open : [];
  throw new GitError('Misconfigured', `${host} is not on the public Internet; ${advice}`);
}

function parseUrl(text: string): URL {
  const url = URL.parse(text);
  // The host of an ssh:// URL is not normalized, so an address such as 0x7f.1 would pass for a name.
  const host = url && URL.parse(`http://${url.hostname}`)?.hostname;
  if (url === null || typeof host !== 'string' || !['http:', 'https:', 'ssh:'].includes(url.protocol)) {
    throw new GitError('Misconfigured', `${text} is not an https, http or ssh URL`);
  }
  url.hostname = host;
  return url;
}

/** Uses the system resolver, which includes /etc/hosts. */
const lookUpAsHost: typeof resolveName = (host) => lookup(host, { all: true });

async function lookUp(host: string, resolve: typeof resolveName, advice: string): Promise<readonly string[]> {
  try {
    return (await resolve(host)).map(({ address }) => address);
  } catch (error) {
    throw new GitError('FetchFailed', `looking up ${host}: ${describeError(error)}${advice}`);
  }
}
