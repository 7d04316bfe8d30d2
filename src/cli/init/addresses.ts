import { UsageError } from '../../base/usage-error.ts';

/** The defaults derived from the host. */
export interface HostDefaults {
  readonly name: string;
  /** The address of the interface with the default route. */
  readonly address: string;
  /** The addresses of all interfaces. */
  readonly addresses?: readonly string[];
  readonly hasIpv6?: boolean;
}

const defaultPort = 8443;
const wildcards = ['0.0.0.0', '[::]', '::', ''];

/** LXD's rules for `core.https_address` and `cluster.https_address`. */
export function readAddresses(
  config: Readonly<Record<string, string>>,
  host: HostDefaults,
): { readonly address: string; readonly clientAddresses: readonly string[] } {
  const core = config['core.https_address'];
  const own = config['cluster.https_address'] || undefined;
  if (own !== undefined && isWildcard(own)) {
    throw new UsageError('preseed: config: cluster.https_address: wildcard addresses are not allowed');
  }
  // Other members need one address, so a wildcard stands for the host's primary one.
  const port = /:\d+$/.exec(readClientAddresses(config)[0] ?? '')?.[0] ?? '';
  const primary =
    core === undefined || isWildcard(core)
      ? withPort(host.address, 'the address of this host').replace(/:\d+$/, port || '$&')
      : core;
  const address = withPort(own ?? primary, 'config: cluster.https_address');
  const clientAddresses = readClientAddresses(config).filter((client) => client !== address);
  return { address, clientAddresses };
}

/** Returns the additional addresses for clients. A wildcard means every address of the host. */
export function readClientAddresses(config: Readonly<Record<string, string>>): readonly string[] {
  const core = config['core.https_address'];
  if (core === undefined || core === '') return [];
  if (!isWildcard(core)) return [withPort(core, 'config: core.https_address')];
  const port = portOf(core.startsWith(':') ? `[::]${core}` : core) ?? defaultPort;
  return [core.startsWith('0.0.0.0') ? `0.0.0.0:${port}` : `[::]:${port}`];
}

export function withPort(text: string, field: string): string {
  const bare = text.includes(':') && !text.includes('[') && text.split(':').length > 2 ? `[${text}]` : text;
  const full = portOf(bare) === undefined ? `${bare}:${defaultPort}` : bare;
  if (/^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9.-]+):\d{1,5}$/.test(full)) return full;
  throw new UsageError(`preseed: ${field} "${text}" is not of the form host or host:port`);
}

/** Returns the problem with an answer that must be an address, or undefined if it is valid. */
export function checkAddress(text: string): string | undefined {
  if (/^(0\.0\.0\.0|\[?::\]?)(:\d+)?$/.test(text))
    return 'other members cannot connect to a wildcard address';
  try {
    withPort(text, 'the address');
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error.message.replace('preseed: ', '');
    throw error;
  }
}

function portOf(address: string): number | undefined {
  const port = /:(\d+)$/.exec(address.replace(/^\[.*\]/, ''))?.[1];
  return port === undefined ? undefined : Number(port);
}

function isWildcard(address: string): boolean {
  return wildcards.includes(address.replace(/:\d+$/, ''));
}
