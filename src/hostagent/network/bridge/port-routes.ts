import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { linkLocalAddress } from '../../../base/net/eui64.ts';
import { oneAtATime } from '../../../base/keyed-mutex.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { expectRoute } from '../../drift/expectation.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import type { NetworkSpec } from '../driver.ts';
import { enforceNetworkExpectations } from '../enforce-network-expectations.ts';
import { routeProtocols } from '../route-protocols.ts';
import { overlaps } from '../../../base/net/subnets.ts';
import type { NicAddresses } from './address-allocator.ts';

interface RoutedPort {
  readonly id: string;
  readonly network: NetworkSpec;
  readonly seat: NicAddresses;
}

interface Routed {
  readonly routes: readonly string[];
  /** Why the NIC did not get all the routes that it requested. */
  readonly refusal?: HostError | undefined;
}

const protocol = routeProtocols.behindNic;
const suffix = '.routes';

/**
 * The subnets that this host routes to instances. The first holder keeps a subnet, even across reboots: each
 * port has a file.
 */
export class PortRoutes {
  readonly #commands: CommandRunner;
  readonly #directory: string;
  readonly #serially = oneAtATime();

  constructor(commands: CommandRunner, directory: string) {
    this.#commands = commands;
    this.#directory = directory;
  }

  async put(port: RoutedPort, wanted: readonly string[], signal: AbortSignal): Promise<Routed> {
    if (wanted.length > 0) return this.#serially(() => this.#route(port, wanted, signal));
    await this.remove(port.id, signal);
    return { routes: [] };
  }

  async remove(id: string, signal: AbortSignal): Promise<void> {
    if ((await this.#read(id + suffix)).length > 0) await this.#serially(() => this.#hold(id, [], signal));
  }

  /** Releases the port's routes that are not in `wanted`, and returns the rest. */
  keep(id: string, wanted: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    return this.#serially(async () => {
      const kept = (await this.#read(id + suffix)).filter((subnet) => wanted.includes(subnet));
      await this.#hold(id, kept, signal);
      return kept;
    });
  }

  async #route(
    { id, network, seat }: RoutedPort,
    wanted: readonly string[],
    signal: AbortSignal,
  ): Promise<Routed> {
    const taken = await this.#listTaken(id, signal);
    const gateways = new Map<string, readonly string[]>();
    let refusal: HostError | undefined;
    for (const subnet of wanted) {
      const gateway = findGateway(network, seat, subnet);
      const other = taken.find((one) => overlaps(one, subnet));
      if (other !== undefined)
        refusal = new HostError('InUse', `routing ${subnet}: this member already has a route to ${other}`);
      else if (gateway === undefined)
        refusal = new HostError(
          'NoSpace',
          `routing ${subnet}: the NIC has no address on its network to route it to`,
        );
      else gateways.set(subnet, gateway);
    }
    const routes = [...gateways.keys()];
    await enforcedHostStateOf(this.#commands).suspend(id + suffix);
    await this.#hold(id, routes, signal);
    for (const [subnet, gateway] of gateways)
      await this.#ip(
        ['route', 'replace', subnet, ...gateway, 'dev', network.interface, 'proto', protocol],
        signal,
      );
    const expected = [...gateways].map(([subnet, [, gateway]]) =>
      expectRoute({ subnet, gateway, protocol, link: network.interface }),
    );
    if (routes.length > 0) enforceNetworkExpectations(this.#commands, id + suffix, network, [expected]);
    return { routes, refusal };
  }

  /** Routes are recorded before they are added and dropped after they are removed, so that none is left behind. */
  async #hold(id: string, subnets: readonly string[], signal: AbortSignal): Promise<void> {
    const held = await this.#read(id + suffix);
    if (held.join() === subnets.join()) return;
    await enforcedHostStateOf(this.#commands).release(id + suffix);
    for (const stale of held.filter((subnet) => !subnets.includes(subnet))) {
      const family = stale.includes(':') ? '-6' : '-4';
      await this.#ip([family, 'route', 'flush', 'table', 'all', 'exact', stale, 'proto', protocol], signal);
    }
    const path = join(this.#directory, id + suffix);
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await (subnets.length === 0 ? rm(path) : replaceFile(path, subnets.join('\n'), 0o600));
  }

  /** Returns the subnets that other ports or the host itself route. The default route overlaps nothing. */
  async #listTaken(id: string, signal: AbortSignal): Promise<readonly string[]> {
    const files = (await listDirectory(this.#directory)).filter(
      (file) => file.endsWith(suffix) && file !== id + suffix,
    );
    const ofPorts = await Promise.all(files.map((file) => this.#read(file)));
    const text = await this.#ip(['-json', '-Numeric', 'route', 'show', 'table', 'all'], signal);
    const known = JSON.parse(text) as readonly { readonly dst?: string; readonly protocol?: string }[]; // iproute2's format
    return [
      ...ofPorts.flat(),
      ...known
        .filter((route) => route.protocol !== protocol && route.protocol !== routeProtocols.far)
        .map(({ dst = '' }) => dst),
    ];
  }

  async #read(file: string): Promise<readonly string[]> {
    return (await readText(join(this.#directory, file))).match(/\S+/g) ?? [];
  }

  #ip(args: readonly string[], signal: AbortSignal): Promise<string> {
    return this.#commands.run({ program: 'ip', args }, signal);
  }
}

/** Returns the route's words for its gateway. Without an IPv4 subnet, the NIC answers ARP for the addresses itself. */
function findGateway(
  { ipv4 }: NetworkSpec,
  { hwaddr, ipv4Address }: NicAddresses,
  subnet: string,
): readonly string[] | undefined {
  if (subnet.includes(':')) return ['via', linkLocalAddress(hwaddr)];
  if (ipv4 === undefined) return [];
  return ipv4Address === undefined ? undefined : ['via', ipv4Address];
}
