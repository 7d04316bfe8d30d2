import { canonicalIp } from '../../base/net/canonical-ip.ts';
import type { Cluster } from '../generated/cluster.ts';

const defaultPort = 8443;

/** Returns the cluster's virtual address as `host:port`, or undefined if it has none. */
export function virtualAddressOf(cluster: Cluster | undefined): string | undefined {
  const { address, port = defaultPort } = cluster?.spec?.virtualAddress ?? {};
  if (address === undefined) return undefined;
  return address.includes(':') ? `[${canonicalIp(address)}]:${port}` : `${address}:${port}`;
}
