import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NetworkForward } from '../../../src/api/generated/network-forward.ts';
import type { NetworkPort } from '../../../src/api/generated/network-port.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { createBridgeDriver } from '../../../src/hostagent/network/bridge/bridge-driver.ts';
import { buildNetworkSpec } from '../../../src/hostagent/network/build-network-spec.ts';
import type { NetworkDriver } from '../../../src/hostagent/network/driver.ts';
import { planPolicies } from '../../../src/hostagent/network/plan-policies.ts';
import { buildCondition, buildNetwork, neverAborted as signal } from '../build-objects.ts';
import type { Party } from './acl-cases.ts';
import {
  buildForward,
  cast,
  castNetwork,
  castSources,
  outside,
  players,
  type Player,
  type PolicyObjects,
} from './cast.ts';
import { startProber, type Prober } from './prober.ts';

const listenSubnets = ['203.0.113.0/24', '2001:db8:113::/64'];
type Place = Party | `n${number}`;

/**
 * The cast on real bridges, without musterd or containers: each member and each instance is a network namespace. With one
 * member it is a standard bridge, with three they are joined by VXLAN.
 */
export class BridgeStage {
  /** Of all that the drivers have run. */
  readonly programs: string[] = [];
  readonly #prefix = `mt-acl-${process.pid}`;
  readonly #directory = mkdtempSync(join(tmpdir(), `${this.#prefix}-`));
  readonly #broker = createCommandBroker(silentLogger);
  readonly #members: readonly `n${number}`[];
  readonly #drivers = new Map<string, NetworkDriver>();
  readonly #probers = new Map<Place, Prober>();
  readonly #network: Network;

  constructor(memberCount: 1 | 3) {
    this.#members = Array.from({ length: memberCount }, (_, index) => `n${index + 1}` as const);
    const nodes = this.#members.map((name, index) => ({
      name,
      hwaddr: `02:00:00:00:01:0${index + 1}`,
      tunnelAddress: `198.51.100.${index + 1}`,
      ipv4Address: `10.77.0.20${index + 1}`,
      ipv6Address: `fd77::20${index + 1}`,
    }));
    const grants = [{ instances: ['*'], listenAddresses: listenSubnets }];
    const mode = memberCount === 1 ? 'standard' : 'vxlan';
    this.#network = buildNetwork('stage', {
      uid: 'stage',
      spec: { bridge: { mode }, ipv4: { nat: false }, ipv6: { nat: false }, grants },
      status: {
        ipv4Address: castNetwork.ipv4,
        ipv6Address: castNetwork.ipv6,
        ...(memberCount > 1 && { nodes, tunnelId: 77 }),
      },
    });
  }

  async open(): Promise<void> {
    chmodSync(this.#directory, 0o711);
    for (const place of this.#places()) {
      execFileSync('ip', ['netns', 'add', this.#namespace(place)]);
      this.run(
        place,
        'ip link set lo up; echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad; echo 0 | tee /proc/sys/net/ipv4/icmp_ratelimit /proc/sys/net/ipv6/icmp/ratelimit',
      );
    }
    this.run(
      'outside',
      `ip link add world up type bridge; ip addr add ${outside.ipv4}/24 dev world; ip addr add ${outside.ipv6}/64 dev world
      ip route add default via 198.51.100.1; ip -6 route add default via 2001:db8:100::1`,
    );
    this.restartDrivers();
    for (const member of this.#members) await this.#openMember(member);
    for (const player of players) await this.#plug(player);
  }

  async startProbers(): Promise<void> {
    for (const place of [...players, 'outside', 'n1'] as const)
      this.#probers.set(place, await startProber(place, this.#enter(place)));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#probers.values()].map((prober) => prober.stop()));
    await Promise.allSettled([this.deleteNetwork()]);
    this.#broker.close();
    for (const place of this.#places()) spawnSync('ip', ['netns', 'delete', this.#namespace(place)]);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** As after a restart of musterd, before it has gone through its NICs. */
  restartDrivers(): void {
    for (const member of this.#members) {
      const [program = '', ...enter] = this.#enter(member);
      const commands: CommandRunner = {
        run: (command, ended) => {
          this.programs.push(command.program);
          return this.#broker.run(
            { ...command, program, args: [...enter, command.program, ...command.args] },
            ended,
          );
        },
      };
      const directory = join(this.#directory, member);
      const portsDirectory = join(this.#directory, 'ports');
      this.#drivers.set(
        member,
        createBridgeDriver({ commands, clock: systemClock, directory, portsDirectory }),
      );
    }
  }

  async apply(objects: PolicyObjects, forwards: readonly NetworkForward[] = []): Promise<void> {
    for (const player of players) await this.#putHost(player, objects.nicAcls?.[player]);
    await this.putPolicies(objects, forwards);
  }

  async putPolicies(objects: PolicyObjects, forwards: readonly NetworkForward[] = []): Promise<void> {
    const network = {
      ...this.#network,
      spec: { ...this.#network.spec, acls: [...(objects.networkAcls ?? [])] },
    };
    const ports =
      this.#members.length === 1 ? [] : players.map((one) => buildPort(one, objects.nicAcls?.[one]));
    const world = { ...castSources(objects), forwards, ports, hasGates: true };
    for (const [member, driver] of this.#drivers)
      await driver.putPolicies?.(
        this.#spec(member),
        (nics) => planPolicies(network, nics, { ...world, memberName: member }),
        signal,
      );
  }

  /** As when its NIC is about to be plugged into another network. */
  async release(player: Player): Promise<void> {
    await this.#drivers.get(this.#memberOf(player))?.releaseNic?.(player, 'other', signal);
  }

  async deleteNetwork(): Promise<void> {
    for (const player of players) this.run(player, 'ip link delete eth0 2>/dev/null; true');
    for (const [member, driver] of this.#drivers)
      await driver.apply(this.#spec(member), { action: 'deleteNetwork' }, signal);
  }

  prober(place: Place): Prober {
    const prober = this.#probers.get(place);
    if (prober === undefined) throw new Error(`${place} has no prober`);
    return prober;
  }

  run(place: Place, script: string): string {
    return execFileSync('ip', ['netns', 'exec', this.#namespace(place), 'sh', '-ec', script], {
      encoding: 'utf8',
    });
  }

  async #openMember(member: `n${number}`): Promise<void> {
    const number = member.slice(1);
    this.run(
      'outside',
      `ip link add ${member} master world up type veth peer eth0 netns ${this.#namespace(member)}`,
    );
    // As on a host where nobody else has asked for br_netfilter.
    this.run(
      member,
      `ip link set eth0 up; ip addr add 198.51.100.${number}/24 dev eth0; ip addr add 2001:db8:100::${number}/64 dev eth0
      ip route add default via ${outside.ipv4}; ip -6 route add default via ${outside.ipv6}
      [ ! -d /proc/sys/net/bridge ] || echo 0 | tee /proc/sys/net/bridge/bridge-nf-call-*`,
    );
    const driver = this.#drivers.get(member);
    const network = this.#spec(member);
    for (const piece of driver?.render(network) ?? [])
      await driver?.apply(network, { action: 'putPiece', piece, network }, signal);
  }

  async #plug(player: Player): Promise<void> {
    const { hwaddr, ipv4, ipv6 } = cast[player];
    await this.#putHost(player);
    this.run(
      this.#memberOf(player),
      `ip link add ${player} type veth peer eth0 address ${hwaddr} netns ${this.#namespace(player)}
      nft -f ${this.#directory}/ports/${player}; ip link set ${player} master stage up`,
    );
    this.run(
      player,
      `echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_ra; ip link set eth0 mtu 1450 up; ip addr add ${ipv4}/24 dev eth0; ip addr add ${ipv6}/64 dev eth0
      ip route add default via 10.77.0.1; ip -6 route add default via fd77::1`,
    );
  }

  async #putHost(player: Player, acls: readonly string[] = []): Promise<void> {
    const { hwaddr, ipv4, ipv6, labels, namespace } = cast[player];
    const member = this.#memberOf(player);
    const owner = { namespace, instance: player, labels, acls };
    const host = { id: player, hwaddr, ipv4Address: ipv4, ipv6Address: ipv6, isUnfiltered: false, owner };
    const network = this.#spec(member);
    await this.#drivers.get(member)?.apply(network, { action: 'putHost', host, network }, signal);
  }

  #memberOf = (player: Player) => `n${Math.min(cast[player].member, this.#members.length)}` as const;
  #spec = (member: string) => buildNetworkSpec(this.#network, member);
  #places = (): readonly Place[] => ['outside', ...this.#members, ...players];
  #namespace = (place: Place): string => `${this.#prefix}-${place}`;
  #enter = (place: Place): readonly string[] => ['nsenter', `--net=/run/netns/${this.#namespace(place)}`];
}

function buildPort(player: Player, acls: readonly string[] = []): NetworkPort {
  const { hwaddr, ipv4, ipv6, labels, member, namespace } = cast[player];
  return {
    apiVersion: musterApiVersion,
    kind: 'NetworkPort',
    metadata: { name: player, namespace, labels },
    spec: {
      network: 'stage',
      instance: player,
      device: 'eth0',
      member: `n${member}`,
      hwaddr,
      acls: [...acls],
    },
    status: { hwaddr, ipv4Address: ipv4, ipv6Address: ipv6 },
  };
}

/** As the controller leaves one whose targets among these instances are ready. */
export function served(
  listenAddress: string,
  ready: readonly Player[],
  spec: Partial<NetworkForward['spec']> = {},
): NetworkForward {
  const forward = buildForward(`shop/to-${ready.join('-')}`, {
    network: 'stage',
    listenAddress,
    targets: [{ instanceSelector: {} }],
    ...spec,
  });
  const targets = ready.map((instance) => ({ instance, address: '', member: '' }));
  return { ...forward, status: { targets, conditions: [buildCondition('Accepted')] } };
}
