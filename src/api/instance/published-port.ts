// The proxy devices of `--publish` and of Compose's `ports`.
import type { InstanceDeviceProxy } from '../generated/instance.ts';
import { parseProxyAddress } from './proxy-address.ts';

/** As the address that a proxy connects to, it stands for the instance's own. */
export const anyAddress = '0.0.0.0';

/** Such as `tcp-8080`, or `udp-10-0-0-1-53` for a port of one address. */
export function namePublishedPort(listen: string): string {
  return listen.replace(`:${anyAddress}:`, ':').replaceAll(/[^a-z0-9]+/g, '-');
}

/**
 * Returns the address that a proxy device connects to. Many servers trust their loopback clients, so a published port never
 * connects there. Specs, backups and Git repositories from before 0.7.0 name it all the same, and only the name tells them from
 * a proxy that a user has aimed there.
 */
export function findConnectAddress(name: string, proxy: InstanceDeviceProxy): string {
  const { bind, connect, nat } = proxy;
  // Not compared with `listen`, so that a change of the port keeps the device safe.
  const isPublished = /^(tcp|udp)(-[\da-f]+)*-\d+$/.test(name) && bind !== 'instance' && nat !== true;
  const isToLoopback = parseProxyAddress(connect)?.host === '127.0.0.1';
  return isPublished && isToLoopback ? connect.replace('127.0.0.1', anyAddress) : connect;
}
