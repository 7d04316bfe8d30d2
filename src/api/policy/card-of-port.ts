import { linkLocalAddress } from '../../base/eui64.ts';
import type { NetworkPort } from '../generated/network-port.ts';
import { defaultNamespace } from '../names.ts';
import { addressesOfPort } from '../network.ts';
import type { PolicyCard } from './compiled-policy.ts';

/** With what the port holds, not what it wishes for: that may be another's. */
export function cardOfPort(port: NetworkPort): PolicyCard {
  const { name: id, namespace = defaultNamespace, labels = {} } = port.metadata;
  const { instance, acls = [] } = port.spec;
  const { hwaddr, routes = [] } = port.status ?? {};
  const otherAddresses = [...(hwaddr === undefined ? [] : [linkLocalAddress(hwaddr)]), ...routes];
  return { id, namespace, instance, labels, acls, addresses: addressesOfPort(port), otherAddresses };
}
