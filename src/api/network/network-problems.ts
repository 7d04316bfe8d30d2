import type { Network } from '../generated/network.ts';

export interface NetworkProblem {
  readonly member: string;
  readonly what: string;
  readonly help: string;
}

/** Returns the problems that members have found on a network that may still be Ready. */
export function listNetworkProblems({ status: { members = [] } = {} }: Network): readonly NetworkProblem[] {
  return members.flatMap(({ name: member, firewall, bgpPeers = [], ...part }) => [
    ...(part.state === 'Created' && part.message !== undefined
      ? [{ member, what: `Muster ${part.message}`, help: `read the log of musterd on ${member}` }]
      : []),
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
}
