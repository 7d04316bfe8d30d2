import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../api/generated/network.ts';
import type { InformerChange } from '../../runtime/informer.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';

/** Whether a network's spec, subnets, nodes or tunnel ID changed, rather than only a member's report. */
export function hasNetworkTopologyChanged(change: InformerChange<Network>): boolean {
  const layoutOf = ({ status }: Partial<Network> = {}) => [
    status?.ipv4Address,
    status?.ipv6Address,
    status?.nodes,
    status?.tunnelId,
  ];
  return hasSpecChanged(change) || !isDeepStrictEqual(layoutOf(change.before), layoutOf(change.after));
}
