import { deriveIpv6, linkLocalAddress } from '../../base/net/eui64.ts';
import type { NetworkPort } from '../generated/network-port.ts';
import type { Network } from '../generated/network.ts';
import { defaultNamespace } from '../names.ts';
import { addressesOfPort } from '../network/network.ts';
import type { PolicyNic } from './compiled-policy.ts';

/** With what the port holds, not what it wishes for: that may be another's. */
export function nicOfPort(port: NetworkPort, { status }: Pick<Network, 'status'>): PolicyNic {
  const { name: id, namespace = defaultNamespace, labels = {} } = port.metadata;
  const { instance, acls = [] } = port.spec;
  const { hwaddr, routes = [] } = port.status ?? {};
  const addresses = addressesOfPort(port);
  // Beside an IPv6 address that is reserved for it, a NIC makes one for itself.
  const made =
    hwaddr === undefined ? [] : [linkLocalAddress(hwaddr), deriveIpv6(status?.ipv6Address, hwaddr)];
  const otherAddresses = [
    ...made.filter((one) => one !== undefined).filter((one) => !addresses.includes(one)),
    ...routes,
  ];
  return { id, namespace, instance, labels, acls, addresses, otherAddresses };
}
