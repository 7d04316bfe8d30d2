import { clusterSettings } from '../../../api/defaults.ts';
import type { NetworkSpec, SubnetSpec } from '../driver.ts';
import { wireGuardPrefix } from '../../shared/network-names.ts';
import { findDroppingChain, type Packet, type Table, egressInterfacePlaceholder } from './ruleset.ts';

type Family = Table['families'][number];
type Subject = Pick<NetworkSpec, 'interface' | 'tunnel'> & {
  readonly [family in Family]?: Pick<SubnetSpec, 'hasDhcp' | 'isUnrouted'>;
};

const dhcpPorts = { ipv4: 67, ipv6: 547 } as const;
const dnsPort = 53;

/** Describes which of a bridge's traffic other firewalls drop, and how to fix that. Returns undefined if they drop none. */
export function describeBlockingFirewalls(tables: readonly Table[], network: Subject): string | undefined {
  const said = tables.flatMap((table) => {
    const dropped = table.families
      .flatMap((family) => listNeeds(network, family))
      .filter(([, packet]) => findDroppingChain(table, packet) !== undefined);
    if (dropped.length === 0) return [];
    const needs = [...new Set(dropped.map(([need]) => need))].join(', ');
    const hooks = new Map(dropped.map(([, packet]) => [packet.hook, findDroppingChain(table, packet) ?? '']));
    const { owner, remedy } = advise(table, hooks, network.interface);
    return [`${owner} drops ${needs} of its instances; ${remedy}`];
  });
  said.push(...tables.flatMap((table) => describeClosedPorts(table, network)));
  return said.length === 0 ? undefined : [...new Set(said)].join('. ');
}

function describeClosedPorts(table: Table, { interface: bridge, tunnel }: Subject): readonly string[] {
  if (tunnel === undefined) return [];
  const {
    outerRemotes,
    port,
    protocol,
    remotes,
    wireGuardPort = clusterSettings(undefined).wireGuardPort,
  } = tunnel;
  const ports = [
    ...(outerRemotes === undefined
      ? []
      : [{ peers: outerRemotes, port: wireGuardPort, from: egressInterfacePlaceholder }]),
    ...(protocol === 'vxlan'
      ? [
          {
            peers: remotes,
            port,
            from: outerRemotes === undefined ? egressInterfacePlaceholder : wireGuardPrefix,
          },
        ]
      : []),
  ];
  const closed = ports
    .filter(({ peers }) =>
      peers.some((peer) => table.families.includes(peer.includes(':') ? 'ipv6' : 'ipv4')),
    )
    .filter((one) => findDroppingChain(table, { ...one, hook: 'input', isFromMember: true }) !== undefined);
  if (closed.length === 0) return [];
  const { owner } = advise(table, new Map([['input', '']]), bridge);
  return [
    `${owner} drops its tunnels; allow UDP port ${closed.map((one) => one.port).join(' and ')} from the other members`,
  ];
}

function listNeeds(network: Subject, family: Family): readonly (readonly [string, Packet])[] {
  const { interface: from, [family]: subnet } = network;
  if (subnet === undefined) return [];
  return [
    ...(subnet.hasDhcp ? [['DHCP', { hook: 'input', from, port: dhcpPorts[family] }] as const] : []),
    ['DNS', { hook: 'input', from, port: dnsPort }],
    ...(subnet.isUnrouted === true ? [] : [['the routed traffic', { hook: 'forward', from }] as const]),
  ];
}

function advise(
  { chains, command, iptables }: Table,
  hooks: ReadonlyMap<Packet['hook'], string>,
  link: string,
): { readonly owner: string; readonly remedy: string } {
  const run = (input: readonly string[], forward: readonly string[]): string =>
    `run: ${[...(hooks.has('input') ? input : []), ...(hooks.has('forward') ? forward : [])].join('; ')}`;
  if (command.endsWith(' firewalld')) {
    const remedy = `run: firewall-cmd --permanent --zone=trusted --change-interface=${link}; firewall-cmd --reload`;
    return { owner: 'firewalld', remedy };
  }
  // ufw's chains remain, empty, when it is disabled.
  if ([...chains].some(([name, { rules }]) => /^ufw6?-before-input$/.test(name) && rules.length > 0)) {
    const forward = ['in', 'out'].map((way) => `ufw route allow ${way} on ${link}`);
    return { owner: 'ufw', remedy: run([`ufw allow in on ${link}`], forward) };
  }
  if (iptables !== undefined) {
    const chain = chains.has('DOCKER-USER') ? 'DOCKER-USER' : 'FORWARD';
    const forward = ['-i', '-o'].map((way) => `${iptables} -I ${chain} ${way} ${link} -j ACCEPT`);
    const owner = chain === 'DOCKER-USER' && !hooks.has('input') ? 'Docker' : `a firewall (${command})`;
    return { owner, remedy: `at each boot ${run([`${iptables} -I INPUT -i ${link} -j ACCEPT`], forward)}` };
  }
  const insert = (hook: Packet['hook'], side: string): string =>
    `${command.replace('list table', 'insert rule')} ${hooks.get(hook) ?? ''} ${side} ${link} accept`;
  const remedy = run(
    [insert('input', 'iifname')],
    [insert('forward', 'iifname'), insert('forward', 'oifname')],
  );
  return { owner: `a firewall (${command})`, remedy: `at each boot ${remedy}` };
}
