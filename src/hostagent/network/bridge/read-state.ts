import type { NetworkState } from '../../../api/network/network-state.ts';
import type { CommandRunner } from '../../exec/command.ts';
import type { NetworkRef } from '../driver.ts';
import { addressesOf } from './address-allocator.ts';
import type { DnsmasqProcess } from './dnsmasq-process.ts';
import { tunnelPrefix } from './tunnels.ts';

type Figures = Partial<Record<'bytes' | 'dropped' | 'errors' | 'packets', number>>;

interface CountedLink {
  readonly ifname: string;
  readonly stats64?: { readonly rx?: Figures; readonly tx?: Figures };
}

interface IpNeighbour {
  readonly dst: string;
  readonly dev?: string;
  readonly lladdr?: string;
  readonly state?: readonly string[];
}

export async function readBridgeState(
  { commands, dnsmasq }: { readonly commands: CommandRunner; readonly dnsmasq: DnsmasqProcess },
  network: Pick<NetworkRef, 'interface'>,
  signal: AbortSignal,
): Promise<NetworkState> {
  const ask = async <T>(...words: readonly string[]): Promise<readonly T[]> =>
    JSON.parse(await commands.run({ program: 'ip', args: ['-json', ...words] }, signal)) as readonly T[]; // iproute2's format
  const [links, neighbours, seats, lent] = await Promise.all([
    ask<CountedLink>('-statistics', 'link', 'show'),
    ask<IpNeighbour>('neighbour', 'show'),
    dnsmasq.readSeats(),
    dnsmasq.readLeases(),
  ]);
  const own = links.filter(
    ({ ifname }) => ifname === network.interface || ifname.startsWith(tunnelPrefix(network)),
  );
  const count = ({ bytes = 0, packets = 0, errors = 0, dropped = 0 }: Figures = {}) => ({
    bytes,
    packets,
    errors,
    dropped,
  });
  return {
    counters: Object.fromEntries(
      own.map(({ ifname, stats64 }) => [ifname, { received: count(stats64?.rx), sent: count(stats64?.tx) }]),
    ),
    leases: seats.map(([port, seat]) => {
      const [hwaddr = '', ...addresses] = addressesOf(seat);
      return { port, hwaddr, addresses, isLent: lent.has(hwaddr) };
    }),
    neighbours: neighbours
      .filter(({ dev }) => dev === network.interface)
      .map(({ dst, lladdr, state = [] }) => ({ address: dst, hwaddr: lladdr, state: state.join() })),
  };
}
