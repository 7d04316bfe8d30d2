import type { InstanceDeviceProxy } from '../../api/generated/instance.ts';
import { parseNatEndpoints, type ProxyAddress } from '../../api/instance/proxy-address.ts';
import { networkInterfaceName } from '../shared/network-names.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { ipFamilyOf } from '../system/nft-syntax.ts';
import type { Nic } from './driver.ts';

/**
 * Builds the nftables rules of a NAT proxy. The target must be an address of one of the instance's `nics`, because the kernel
 * would otherwise forward packets to any host.
 */
export function buildNatRules(
  id: string,
  proxy: Pick<InstanceDeviceProxy, 'connect' | 'listen'>,
  nics: readonly Nic[],
):
  { readonly connect: string; readonly natRules?: string; readonly nic: Nic } | { readonly problem: string } {
  const ends = parseNatEndpoints(proxy);
  if ('problem' in ends) return ends;
  const { from } = ends;
  const field = ends.to.host.includes(':') ? 'ipv6Address' : 'ipv4Address';
  const first = nics.map(({ host }) => host[field]).find((one) => one !== undefined);
  const to = isWildcard(ends.to) && first !== undefined ? { ...ends.to, host: first } : ends.to;
  const nic = nics.find((one) => reserves(one, to.host));
  if (nic === undefined)
    return { problem: "nat must connect to the ipv4Address or ipv6Address of one of the instance's NICs" };
  const connect = proxy.connect.replace(ends.to.host, to.host);
  // A loopback listener needs no NAT rules: its clients are all on the host, and the proxy process serves them.
  if (['127.0.0.0/8', '::1'].some((loopback) => containsSubnet(loopback, from.host))) return { connect, nic };
  return { connect, natRules: render(id, from, to, networkInterfaceName(nic.network.metadata.name)), nic };
}

function isWildcard({ host }: ProxyAddress): boolean {
  return host === '0.0.0.0' || host === '::';
}

function reserves({ host, network }: Nic, address: string): boolean {
  const field = address.includes(':') ? 'ipv6Address' : 'ipv4Address';
  const subnet = network.status?.[field] ?? '';
  const [gateway = ''] = subnet.split('/');
  return (
    containsSubnet(host[field] ?? '', address) &&
    containsSubnet(subnet, address) &&
    !containsSubnet(gateway, address)
  );
}

/** Returns the table as one line. With `flags owner`, the kernel removes it when the owning process exits for any reason. */
function render(id: string, from: ProxyAddress, to: ProxyAddress, bridge: string): string {
  const family = ipFamilyOf(from.host);
  const pairs = Array.from(
    { length: from.lastPort - from.firstPort + 1 },
    (_, index) => `${from.firstPort + index} : ${to.host} . ${Math.min(to.firstPort + index, to.lastPort)}`,
  );
  const rule = [
    // Replies to a client on the same bridge would bypass the host, so the proxy process serves those clients instead.
    `iifname != "${bridge}"`,
    // Traffic that is only routed through this host must not be translated.
    'fib daddr type local',
    ...(isWildcard(from) ? [] : [`${family} daddr ${from.host}`]),
    `dnat ${family} addr . port to ${from.protocol} dport map { ${pairs.join(', ')} }`,
  ].join(' ');
  return `table ${family} muster.${id} { flags owner; chain prerouting { type nat hook prerouting priority dstnat; ${rule}; }; }`;
}
