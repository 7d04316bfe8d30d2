import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../api/generated/network.ts';
import type { InformerChange } from '../../runtime/informer.ts';
import { isOtherSpec } from '../../runtime/what-changed.ts';

/** Other wishes, subnets or nodes: not merely what a member reports of its part. */
export function isOtherLayout(change: InformerChange<Network>): boolean {
  const layoutOf = ({ status }: Partial<Network> = {}) => [
    status?.ipv4Address,
    status?.ipv6Address,
    status?.nodes,
    status?.tunnelId,
  ];
  return isOtherSpec(change) || !isDeepStrictEqual(layoutOf(change.before), layoutOf(change.after));
}
