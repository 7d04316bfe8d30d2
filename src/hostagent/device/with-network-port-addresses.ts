import { findCondition } from '../../api/conditions.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { spansMembers } from '../../api/network/network.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import type { NetworkHost } from '../network/driver.ts';
import type { DeviceProblem } from './driver.ts';

/**
 * On a network that spans members, replaces the NIC's requested addresses with those allocated in its
 * NetworkPort. Returns undefined until they are allocated.
 */
export function withNetworkPortAddresses(
  host: NetworkHost,
  network: Network,
  port: NetworkPort | undefined,
): NetworkHost | undefined {
  if (!spansMembers(network) || host.isBarred === true) return host;
  const { hwaddr, ipv4Address, ipv6Address, routes: held = [] } = port?.status ?? {};
  if (hwaddr === undefined || port?.spec.network !== network.metadata.name) return undefined;
  const { ipv4Address: _ipv4, ipv6Address: _ipv6, routes: asked = [], ...rest } = host;
  const routes = asked.filter((route) => held.includes(route));
  const { ipv4Address: ipv4, ipv6Address: ipv6 } = network.status ?? {};
  // The port is stale if the network's subnet has just changed. An IPv6 address is assigned automatically only in a /64.
  if (!isWithin(ipv4, ipv4Address) || (ipv6?.endsWith('/64') === true && !isWithin(ipv6, ipv6Address)))
    return undefined;
  return {
    ...rest,
    hwaddr,
    ...(ipv4Address && { ipv4Address }),
    ...(ipv6Address && { ipv6Address }),
    ...(routes.length > 0 && { routes }),
  };
}

/** Whether the NIC got everything that it requested. A request for an address family that the network lacks is ignored. */
export function hasRequestedAddresses(desired: NetworkHost, host: NetworkHost, { status }: Network): boolean {
  const has = (field: 'ipv4Address' | 'ipv6Address'): boolean =>
    desired[field] === undefined ||
    status?.[field] === undefined ||
    canonicalIp(desired[field]) === canonicalIp(host[field] ?? '');
  return (
    desired.hwaddr === host.hwaddr &&
    has('ipv4Address') &&
    has('ipv6Address') &&
    desired.routes?.length === host.routes?.length
  );
}

export function describeUnmetAddressRequest(
  { metadata }: Network,
  port: NetworkPort | undefined,
): DeviceProblem {
  const allocated = findCondition(port?.status, 'Allocated');
  return allocated?.status === 'False'
    ? { reason: allocated.reason, message: allocated.message }
    : { reason: 'NetworkNotReady', message: `network ${metadata.name} has not assigned its addresses yet` };
}

function isWithin(subnet: string | undefined, address = ''): boolean {
  return subnet === undefined || containsSubnet(subnet, address);
}
