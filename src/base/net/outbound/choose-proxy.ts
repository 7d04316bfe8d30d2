import { parseRange } from '../address-ranges.ts';

export interface ProxyCredentials {
  readonly username: string;
  readonly password: string;
}

/** The Cluster's `spec.proxy`. */
export interface ProxySettings {
  readonly http?: string | undefined;
  readonly https?: string | undefined;
  readonly ignoreHosts?: readonly string[] | undefined;
  /** Called only if the `http` or `https` setting of the Cluster is chosen as the proxy. Throws if the Secret is missing. */
  readonly readCredentials?: () => ProxyCredentials | undefined;
}

export interface HttpProxy {
  /** Never contains credentials, so it may be logged. */
  readonly origin: string;
  readonly credentials?: ProxyCredentials | undefined;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** Returns undefined for a direct connection. As in LXD, each setting that is absent falls back to its own variable. */
export function chooseProxy(url: URL, settings: ProxySettings, env: Environment): HttpProxy | undefined {
  const scheme = url.protocol === 'http:' ? 'http' : 'https';
  const source = findSource(scheme, settings, env);
  if (source === undefined || listIgnored(settings, env).some((entry) => matchesHost(entry, url)))
    return undefined;
  const proxy = parseProxy(source.value);
  // A proxy on another host would connect to its own loopback, not to ours.
  if (isLoopback(url) && (proxy === undefined || !isLoopback(new URL(proxy.origin)))) return undefined;
  // The value is not quoted: it may contain a password.
  if (proxy === undefined)
    throw new Error(`${source.name} is not a valid proxy; write http://HOST:PORT or https://HOST:PORT`);
  return settings[scheme] === undefined
    ? proxy
    : { origin: proxy.origin, credentials: settings.readCredentials?.() };
}

/** Parses `[SCHEME://][USER:PASSWORD@]HOST[:PORT]`. Returns undefined unless it is an HTTP or HTTPS proxy. */
export function parseProxy(text: string): HttpProxy | undefined {
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined;
  // An unescaped "/", "?" or "#" in a password would otherwise turn its first part into the port.
  if (`${url.pathname}${url.search}${url.hash}` !== '/') return undefined;
  if (url.username === '' && url.password === '') return { origin: url.origin };
  try {
    const username = decodeURIComponent(url.username);
    const password = decodeURIComponent(url.password);
    return { origin: url.origin, credentials: { username, password } };
  } catch {
    return undefined;
  }
}

/** Returns the URL's host, without the brackets of an IPv6 address. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}

export function portOf({ port, protocol }: URL): number {
  return port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port);
}

interface Source {
  readonly name: string;
  readonly value: string;
}

function findSource(scheme: 'http' | 'https', settings: ProxySettings, env: Environment): Source | undefined {
  const value = settings[scheme];
  return value === undefined
    ? findVariable(env, `${scheme}_proxy`)
    : { name: `spec.proxy.${scheme} of the Cluster`, value };
}

function listIgnored(settings: ProxySettings, env: Environment): readonly string[] {
  return settings.ignoreHosts ?? findVariable(env, 'no_proxy')?.value.split(/[\s,]+/) ?? [];
}

function findVariable(env: Environment, lower: string): Source | undefined {
  return [lower, lower.toUpperCase()]
    .map((name) => ({ name: `the variable ${name}`, value: env[name]?.trim() ?? '' }))
    .find(({ value }) => value !== '');
}

function isLoopback(url: URL): boolean {
  return ['localhost', '127.0.0.0/8', '::1'].some((entry) => matchesHost(entry, url));
}

/** An entry is `*`, a domain with its subdomains, an address or a subnet; a domain or an address may have a port. */
function matchesHost(entry: string, url: URL): boolean {
  if (entry === '*') return true;
  const withPort = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry);
  const [, name = entry, port] = withPort ?? [];
  if (port !== undefined && Number(port) !== portOf(url)) return false;
  const range = parseRange(name);
  const address = parseRange(hostOf(url));
  if (address !== undefined)
    return range?.bits === address.bits && range.first <= address.first && address.first <= range.last;
  const domain = name.toLowerCase().replace(/^\*?\.|\.$/g, '');
  return domain !== '' && `.${url.hostname.replace(/\.$/, '')}`.endsWith(`.${domain}`);
}
