import { canonicalIp } from '../../base/net/canonical-ip.ts';
import type { Cluster } from '../generated/cluster.ts';

const defaultPort = 8443;

/** The address that moves with a healthy member, `host:port`; undefined without one. */
export function virtualAddressOf(cluster: Cluster | undefined): string | undefined {
  const { address, port = defaultPort } = cluster?.spec?.virtualAddress ?? {};
  if (address === undefined) return undefined;
  return address.includes(':') ? `[${canonicalIp(address)}]:${port}` : `${address}:${port}`;
}
