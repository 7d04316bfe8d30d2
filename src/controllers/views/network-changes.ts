import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../api/generated/network.ts';
import type { InformerChange } from '../../runtime/informer.ts';
import { isOtherSpec } from '../../runtime/what-changed.ts';

/** Whether a network's spec, subnets, nodes or tunnel ID changed, rather than only a member's report. */
export function isOtherLayout(change: InformerChange<Network>): boolean {
  const layoutOf = ({ status }: Partial<Network> = {}) => [
    status?.ipv4Address,
    status?.ipv6Address,
    status?.nodes,
    status?.tunnelId,
  ];
  return isOtherSpec(change) || !isDeepStrictEqual(layoutOf(change.before), layoutOf(change.after));
}
