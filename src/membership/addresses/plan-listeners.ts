import { isIP } from 'node:net';
import { isWildcard, parseAddress, requireAddress, type HostPort } from '../client/address.ts';

/** An IP address and a port on which the API is served. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
  /** The address may move to another host at any time, so its absence is not reported. */
  readonly isOptional?: true;
}

export interface DesiredListeners {
  /** `host:port`; a wildcard stands for every address of the host. */
  readonly addresses: readonly string[];
  /** The cluster's virtual address. This member serves clients on it while its host has that address. */
  readonly virtualAddress: string | undefined;
}

export interface HostView {
  /** Every IP address that the host has now. */
  readonly localAddresses: readonly string[];
  /** The address of the member's own listener. */
  readonly mainAddress: HostPort;
  /** The IP addresses of a name. Empty if it does not resolve. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
}

export interface ListenerPlan {
  readonly listeners: readonly ListenAddress[];
  /** One message for each requested address that is unavailable. */
  readonly problems: readonly string[];
}

/**
 * Returns the listeners that must be open. A wildcard becomes one listener per host address, because a wildcard socket
 * would conflict with the member's main listener if the port is the same.
 */
export function planListeners({ addresses, virtualAddress }: DesiredListeners, host: HostView): ListenerPlan {
  const requests = addresses.map((address) => planOne(address, host));
  const virtual = virtualAddress === undefined ? [] : planVirtual(virtualAddress, host);
  const all = [...requests.flatMap(({ listeners }) => listeners), ...virtual];
  const wanted = all.filter((listener) => !isCovered(listener, host.mainAddress));
  const unique = new Map(wanted.map((listener) => [formatListenAddress(listener), listener]));
  return { listeners: [...unique.values()], problems: requests.flatMap(({ problems }) => problems) };
}

export function formatListenAddress({ host, port }: ListenAddress): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

function planOne(address: string, { localAddresses, resolved }: HostView): ListenerPlan {
  const parsed = parseAddress(address);
  if (parsed.problem !== undefined) return { listeners: [], problems: [parsed.problem] };
  const { host, port } = parsed;
  if (isWildcard(host)) {
    const family = host === '::' ? undefined : 4;
    const own = localAddresses.filter((local) => family === undefined || isIP(local) === family);
    return { listeners: own.map((local) => ({ host: local, port })), problems: [] };
  }
  // Let the bind decide whether the address is available: a host can bind more addresses than it lists.
  if (isIP(host) !== 0) return { listeners: [{ host, port }], problems: [] };
  const ips = resolved.get(host) ?? [];
  const own = ips.filter((ip) => localAddresses.includes(ip) || ip.startsWith('127.'));
  if (own.length > 0) return { listeners: own.map((local) => ({ host: local, port })), problems: [] };
  return { listeners: [], problems: [explain(address, host, ips)] };
}

/** Most of the time another member holds the virtual address, so its absence is not a problem. */
function planVirtual(address: string, { localAddresses }: HostView): readonly ListenAddress[] {
  const { host, port } = requireAddress(address);
  return localAddresses.includes(host) ? [{ host, port, isOptional: true }] : [];
}

function explain(address: string, host: string, ips: readonly string[]): string {
  if (ips.length === 0) return `it cannot listen on ${address}: the name ${host} does not resolve`;
  return `it cannot listen on ${address}: ${host} is ${ips.join(', ')}, which no interface of this host has`;
}

function isCovered({ host, port }: ListenAddress, main: HostPort): boolean {
  if (port !== main.port) return false;
  return host === main.host || main.host === '::' || (main.host === '0.0.0.0' && isIP(host) === 4);
}
