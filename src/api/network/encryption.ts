import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { clusterSettings, networkSettings } from '../defaults.ts';
import type { Cluster } from '../generated/cluster.ts';
import type { Network } from '../generated/network.ts';
import { hasTunnels } from './network.ts';

/** Returns the port of the members' WireGuard tunnels, or undefined if tunnels are not encrypted. */
export function findWireGuardPort(cluster: Cluster | undefined): number | undefined {
  const { tunnelEncryption, wireGuardPort } = clusterSettings(cluster);
  return tunnelEncryption === 'wireguard' ? wireGuardPort : undefined;
}

/** Returns the tunnel endpoints that the networks set, as pairs of a member and an address. */
export function listConfiguredTunnelEndpoints(
  networks: readonly Network[],
): readonly (readonly [string, string])[] {
  return networks
    .filter(hasTunnels)
    .flatMap(({ spec }) => spec.members ?? [])
    .flatMap(({ name, tunnelAddress }) =>
      tunnelAddress === undefined ? [] : [[name, canonicalIp(tunnelAddress)] as const],
    );
}

/** Returns why these networks cannot be encrypted on that port. */
export function findEncryptionConflict(networks: readonly Network[], port: number): string | undefined {
  const ovn = networks.find(({ spec }) => spec.type === 'ovn');
  if (ovn !== undefined)
    return `network ${ovn.metadata.name} is of type ovn, whose tunnels cannot be encrypted`;
  const rival = networks.find((one) => hasTunnels(one) && networkSettings(one).bridge.tunnelPort === port);
  if (rival !== undefined)
    return `network ${rival.metadata.name} has WireGuard's port ${port} as its tunnelPort`;
  const given = listConfiguredTunnelEndpoints(networks);
  const last = new Map(given);
  const [member] = given.find(([name, address]) => last.get(name) !== address) ?? [];
  return (
    member && `networks set different tunnel addresses for member ${member}, which has only one for WireGuard`
  );
}
