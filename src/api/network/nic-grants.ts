import type { InstanceDeviceNic } from '../generated/instance.ts';
import type { Network } from '../generated/network.ts';
import { namesInstance } from '../instance/host-access.ts';
import type { ObjectName } from '../resource.ts';
import { canonicalSubnet, containsSubnet } from '../../base/net/subnets.ts';

interface Verdict {
  readonly granted: {
    readonly isUnfiltered: boolean;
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
  instance: ObjectName,
  { ipv4Routes = [], ipv6Routes = [], priority = 0 }: InstanceDeviceNic,
  { spec: { grants = [], unfilteredInstances = [] } }: Network,
): Verdict {
  const own = grants.filter(({ instances }) => namesInstance(instances, instance));
  const subnets = own.flatMap(({ routes = [] }) => routes);
  const asked = [...ipv4Routes, ...ipv6Routes];
  const allowed = asked.filter((route) => subnets.some((subnet) => containsSubnet(subnet, route)));
  const isTooHigh = priority > Math.max(0, ...own.map(({ maxPriority = 0 }) => maxPriority));
  return {
    granted: {
      isUnfiltered: namesInstance(unfilteredInstances, instance),
      ...(allowed.length === 0 ? {} : { routes: allowed.map(canonicalSubnet) }),
      ...(priority === 0 || isTooHigh ? {} : { priority }),
    },
    denied: [
      ...asked.filter((route) => !allowed.includes(route)).map((route) => `the route ${route}`),
      ...(isTooHigh ? [`the priority ${priority}`] : []),
    ],
  };
}
