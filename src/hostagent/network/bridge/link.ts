import { hostOfCidr } from '../../../base/net/subnets.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import type { NetworkRef, NetworkSpec, SubnetSpec } from '../driver.ts';
import { ignoreAdvertisements } from '../forwarding.ts';
import type { Link } from '../../system/list-links.ts';
import { gatewayHwaddr } from '../../shared/network-names.ts';
import { bridgeGroup } from '../../drift/nft-table.ts';
import { findBridge, linkAlias, parseLinks, type LinkObservation, type LinkSpec } from './bridge-output.ts';

const minEntries = 65_536;
const limits = ['ipv4', 'ipv6'].map((family) => `/proc/sys/net/${family}/neigh/default/gc_thresh3`);

// These files exist only in the host's initial network namespace, and are read-only on some hosts.
const script = `
least=$1
shift
for limit; do
  [ ! -e "$limit" ] || [ "$(cat -- "$limit")" -ge "$least" ] || echo "$least" >"$limit"
done 2>/dev/null
:
`;

export function linkOf({ hwaddr, mtu, ipv4, ipv6, externalInterfaces }: NetworkSpec): LinkSpec {
  return { hwaddr, mtu, addresses: [ipv4, ipv6].flatMap(addressesIn), ports: externalInterfaces };
}

/**
 * If the member has its own address, the gateway address gets a /32 or /128 prefix, so that it is not
 * chosen as a source address.
 */
function addressesIn(subnet: SubnetSpec | undefined): readonly string[] {
  if (subnet === undefined) return [];
  const { address, nodeAddress } = subnet;
  const gateway = hostOfCidr(address);
  const size = address.slice(address.indexOf('/'));
  if (nodeAddress === undefined) return [gateway + size];
  return [nodeAddress + size, `${gateway}/${gateway.includes(':') ? 128 : 32}`];
}

/**
 * Serializes the link properties that the network controls, for comparison. Only the ports that the network has
 * added count, not those of instances or those that an operator attached.
 */
export function describeLink({ hwaddr, mtu, addresses, ports }: LinkSpec): string {
  return [hwaddr, mtu, ...addresses.toSorted(), ...ports.toSorted()].join(' ');
}

/** Uses netlink, because /sys may show the interfaces of another network namespace. */
export async function listLinks(commands: CommandRunner, signal: AbortSignal): Promise<readonly Link[]> {
  return parseLinks(
    await commands.run({ program: 'ip', args: ['-json', '-details', 'addr', 'show'] }, signal),
  );
}

export function findLink(
  links: readonly Link[],
  { interface: name, uid, takenInterfaces }: NetworkRef,
): LinkObservation | undefined {
  const link = findBridge(links, name, uid, gatewayHwaddr(uid));
  return link && { ...link, ports: link.ports.filter((port) => takenInterfaces.includes(port)) };
}

const maxMtu = 65_535;

/** Creates the bridge, or repairs it. */
export async function ensureBridgeLink(
  commands: CommandRunner,
  network: NetworkSpec,
  signal: AbortSignal,
): Promise<void> {
  const links = await listLinks(commands, signal);
  const found = findLink(links, network);
  if (found !== undefined && found.ownerUid !== network.uid) throw foreign(network);
  // The batch ends at a port that is missing, so those come last.
  const rank = (port: string): number => Number(links.every(({ ifname }) => ifname !== port));
  const wanted = {
    ...linkOf(network),
    ports: network.externalInterfaces.toSorted((a, b) => rank(a) - rank(b)),
  };
  if (found === undefined) await widenNeighbourTable(commands, signal);
  // The MAC address is set at creation, because that is how an interrupted creation is recognized.
  const create = `link add dev ${network.interface} address ${gatewayHwaddr(network.uid)} type bridge`;
  const lines = [...(found === undefined ? [create] : []), ...configureLines(network, wanted, found)];
  const text = lines.map((line) => `${line}\n`).join('');
  await commands.run({ program: 'ip', args: ['-batch', '-'], input: { kind: 'text', text } }, signal);
  await ignoreAdvertisements(commands, network.interface, signal);
}

function configureLines(
  { interface: name, uid }: NetworkRef,
  { hwaddr, mtu, addresses, ports }: LinkSpec,
  found: Omit<LinkSpec, 'mtu'> = { hwaddr, addresses: [], ports: [] },
): readonly string[] {
  const staleAddresses = found.addresses.filter((address) => !addresses.includes(address));
  const stalePorts = found.ports.filter((port) => !ports.includes(port));
  return [
    // In reverse order, because the kernel deletes a subnet's secondary addresses together with its primary.
    ...staleAddresses.toReversed().map((address) => `addr delete ${address} dev ${name}`),
    // The link-local address is derived from the MAC address that the bridge has when it comes up.
    ...(found.hwaddr === hwaddr ? [] : [`link set dev ${name} down`]),
    // Linux lowers a bridge's MTU to that of its smallest port, unless the MTU has been changed explicitly.
    `link set dev ${name} mtu ${mtu < maxMtu ? mtu + 1 : mtu - 1}`,
    `link set dev ${name} alias ${linkAlias(uid)} address ${hwaddr} mtu ${mtu} group ${bridgeGroup} up`,
    ...addresses.map((address) => `addr replace ${address} dev ${name}${flagsOf(address)}`),
    ...stalePorts.map((port) => `link set dev ${port} nomaster`),
    ...ports.map((port) => `link set dev ${port} master ${name} up`),
  ];
}

/** Disables duplicate address detection, because dnsmasq cannot listen on a tentative address. */
function flagsOf(address: string): string {
  if (!address.includes(':')) return '';
  return address.endsWith('/128') ? ' nodad preferred_lft 0' : ' nodad';
}

function foreign({ name, interface: networkInterface }: NetworkRef): HostError {
  return new HostError(
    'InUse',
    `setting up network ${name}: the host already has an interface ${networkInterface}; choose another network name, or delete that interface`,
  );
}

/**
 * Raises the size limit of the kernel's neighbor table, which all network namespaces share and which has 1,024
 * entries by default. A few hundred instances, or one that scans many addresses, can fill it. The host then
 * cannot reach any neighbor, including the other members. A higher limit is kept.
 */
export async function widenNeighbourTable(
  commands: CommandRunner,
  signal: AbortSignal,
  files = limits,
): Promise<void> {
  await commands.run({ program: 'sh', args: ['-c', script, 'widen', String(minEntries), ...files] }, signal);
}
