import type { Network } from '../../api/generated/network.ts';
import { warning, type Finding } from './finding.ts';

/** Reports problems that members found on networks that are still Ready. Members with the same problem share a finding. */
export function evaluateNetworks(networks: readonly Network[]): readonly Finding[] {
  return networks.flatMap(({ metadata: { name }, status: { members = [] } = {} }) => {
    const troubles = members.flatMap(({ name: member, firewall, bgpPeers = [] }) => [
      ...(firewall === undefined ? [] : [{ member, what: 'a firewall blocks its traffic', help: firewall }]),
      ...bgpPeers
        .filter(({ state }) => state !== 'Established')
        .map(({ address, message }) => ({
          member,
          what: `there is no BGP session with ${address}`,
          help:
            message ??
            "check that the peer's port 179 is reachable, and that it is configured with this member's AS number and password",
        })),
    ]);
    return [...Map.groupBy(troubles, ({ what, help }) => what + help).values()].flatMap((same) =>
      same
        .slice(0, 1)
        .map(({ what, help }) =>
          warning(`network ${name}`, `on ${same.map(({ member }) => member).join(', ')} ${what}`, help),
        ),
    );
  });
}
