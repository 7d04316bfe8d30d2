import { deriveSlaacAddress, linkLocalAddress } from '../../base/net/eui64.ts';
import type { NetworkPort } from '../generated/network-port.ts';
import type { Network } from '../generated/network.ts';
import { defaultNamespace } from '../names.ts';
import { addressesOfPort } from '../network/network.ts';
import type { PolicyNic } from './compiled-policy.ts';

/** Uses the addresses assigned to the port, not those that it requests, which may belong to another port. */
export function nicOfPort(port: NetworkPort, { status }: Pick<Network, 'status'>): PolicyNic {
  const { name: id, namespace = defaultNamespace, labels = {} } = port.metadata;
  const { instance, acls = [] } = port.spec;
  const { hwaddr, routes = [] } = port.status ?? {};
  const addresses = addressesOfPort(port);
  // A NIC also autoconfigures IPv6 addresses, in addition to a reserved one.
  const made =
    hwaddr === undefined ? [] : [linkLocalAddress(hwaddr), deriveSlaacAddress(status?.ipv6Address, hwaddr)];
  const otherAddresses = [
    ...made.filter((one) => one !== undefined).filter((one) => !addresses.includes(one)),
    ...routes,
  ];
  return { id, namespace, instance, labels, acls, addresses, otherAddresses };
}
