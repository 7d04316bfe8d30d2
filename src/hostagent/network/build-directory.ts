import { networkSettings } from '../../api/defaults.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { defaultNamespace } from '../../api/names.ts';
import { addressesOfPort } from '../../api/network/network.ts';
import type { Directory } from './driver.ts';

/**
 * Returns the DNS names and remote routes of a network that spans members. The names of the networks in `peers`
 * are included.
 */
export function buildDirectory(
  network: Network,
  peers: readonly Network[],
  ports: readonly NetworkPort[],
  memberName: string,
): Directory {
  const domains = new Map(
    [network, ...peers].flatMap((one) => {
      const { domain, mode } = networkSettings(one).dns;
      return mode === 'none' ? [] : [[one.metadata.name, domain] as const];
    }),
  );
  const names = ports.flatMap((port) => {
    const { metadata, spec } = port;
    const domain = domains.get(spec.network);
    if (domain === undefined) return [];
    return [spec.instance, ...(spec.dnsAliases ?? [])].flatMap((own) => {
      const name = `${own}.${metadata.namespace ?? defaultNamespace}.${domain}`;
      return addressesOfPort(port).map((address) => ({ name, address }));
    });
  });
  const routes = ports
    .filter(({ spec }) => spec.network === network.metadata.name && spec.member !== memberName)
    .flatMap(({ spec, status = {} }) =>
      (status.routes ?? []).map((subnet) => ({
        subnet,
        hwaddr: status.hwaddr ?? spec.hwaddr,
        ipv4Address: status.ipv4Address,
      })),
    );
  return { names, routes };
}
