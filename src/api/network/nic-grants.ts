import type { InstanceDeviceNic } from '../generated/instance.ts';
import type { Network } from '../generated/network.ts';
import { entriesMatchInstance, type Grantee, isGrantFor } from '../instance/host-access.ts';
import { canonicalSubnet, containsSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import { spansMembers } from './network.ts';

interface Verdict {
  readonly granted: {
    readonly isUnfiltered: boolean;
    readonly onLink?: readonly string[];
    readonly priority?: number;
    readonly routes?: readonly string[];
  };
  /** Descriptions of the requests that were not granted. */
  readonly denied: readonly string[];
}

/**
 * Checks a NIC's requests against the Network's grants. They are in the Network, because tenants can edit their own
 * instances.
 */
export function validateNicRequests(
  instance: Grantee,
  { ipv4Routes = [], ipv6Routes = [], priority = 0 }: InstanceDeviceNic,
  network: Network,
): Verdict {
  const { grants = [], unfilteredInstances = [] } = network.spec;
  const own = grants.filter((grant) => isGrantFor(grant, instance));
  const subnets = own.flatMap(({ routes = [] }) => routes);
  const asked = [...ipv4Routes, ...ipv6Routes];
  const allowed = asked.filter((route) => subnets.some((subnet) => containsSubnet(subnet, route)));
  // An address in the bridge's own subnet could be another NIC's, so it needs its own grant, not that of a wider subnet.
  const onLink = allowed
    .filter((route) => subnets.includes(route) && isOnLink(route, network))
    .map(hostOfCidr);
  const isTooHigh = priority > Math.max(0, ...own.map(({ maxPriority = 0 }) => maxPriority));
  return {
    granted: {
      isUnfiltered: entriesMatchInstance(unfilteredInstances, instance),
      ...(allowed.length === 0 ? {} : { routes: allowed.map(canonicalSubnet) }),
      ...(onLink.length === 0 ? {} : { onLink }),
      ...(priority === 0 || isTooHigh ? {} : { priority }),
    },
    denied: [
      ...asked.filter((route) => !allowed.includes(route)).map((route) => `the route ${route}`),
      ...(isTooHigh ? [`the priority ${priority}`] : []),
    ],
  };
}

/** Whether the route is a single address in the subnet of a bridge that does not span members, other than the gateway's. */
export function isOnLink(route: string, network: Network): boolean {
  const [subnet = '', suffix] = route.includes(':')
    ? [network.status?.ipv6Address, '/128']
    : [network.status?.ipv4Address, '/32'];
  const isInside =
    route.endsWith(suffix) && containsSubnet(subnet, route) && !containsSubnet(route, hostOfCidr(subnet));
  return isInside && network.spec.type === 'bridge' && !spansMembers(network);
}
