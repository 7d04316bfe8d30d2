import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { isAccessible } from '../../../base/is-accessible.ts';
import { linkLocalAddress } from '../../../base/net/eui64.ts';
import { readOnce } from '../../../base/read-once.ts';
import { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import { enforcedNftTablesOf } from '../../drift/enforced-nft-tables.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import type {
  NetworkDriver,
  NetworkHost,
  NetworkObservation,
  NetworkRef,
  NetworkSpec,
  NetworkStep,
  NetworkComponent,
} from '../driver.ts';
import { enableForwarding, ignoreAdvertisements, parseForwarding } from '../forwarding.ts';
import { enforceNetworkExpectations } from '../enforce-network-expectations.ts';
import { networkInterfaceName } from '../../shared/network-names.ts';
import { createNicPortFilter, type NicPortFilter } from '../port-filter.ts';
import {
  buildBlockedPort,
  buildUnfilteredPortRules,
  buildPortRules,
  type PortAddresses,
} from '../port-rules.ts';
import { loadRules, dropTable } from '../../drift/nft-table.ts';
import { removeLastNics } from '../remove-last-nics.ts';
import { AddressAllocator, type NicAddresses } from './address-allocator.ts';
import { parseFirewallDigest } from './bridge-output.ts';
import { hostsDirectory } from './dnsmasq-config.ts';
import { createDnsmasqProcess, type DnsmasqProcess } from './dnsmasq-process.ts';
import { expectBridge } from './expect-bridge.ts';
import { setRemoteNicRoutes, remoteNicRoutesFile } from './far-routes.ts';
import { firewallTable } from './firewall.ts';
import { describeLink, findLink, listLinks, ensureBridgeLink } from './link.ts';
import { BridgePolicies } from './policy/bridge-policies.ts';
import { PortRoutes } from './port-routes.ts';
import { readBridgeState } from './read-state.ts';
import { digestOf, forwardingEnabledMarker, bridgeComponentIds, renderBridge } from './render-bridge.ts';
import { trunkTable } from './trunk-rules.ts';
import { findTunnels, putTunnel, removeTunnel, tunnelComponentPrefix } from './tunnels.ts';
import { containsSubnet } from '../../../base/net/subnets.ts';

export interface BridgeDriverDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  /** This driver's own directory. dnsmasq must be able to read it after dropping root. */
  readonly directory: string;
  /** Holds the rules that each interface gets when it appears: see `NicPortFilter`. */
  readonly portsDirectory: string;
}

/** A Linux bridge with its own subnet, with nftables for NAT, and dnsmasq for DHCP and DNS. */
export function createBridgeDriver(deps: BridgeDriverDeps): NetworkDriver {
  const { commands, clock } = deps;
  const ports = createNicPortFilter(commands, deps.portsDirectory);
  const routing = new PortRoutes(commands, deps.portsDirectory);
  const books = new Map<string, () => Promise<AddressAllocator>>();
  const services = new Map<string, DnsmasqProcess>();
  const turns = new KeyedMutex();
  const secured = new Set<string>();
  const keptPolicies = new Map<string, BridgePolicies>();
  const toolsOf = ({ name }: Pick<NetworkRef, 'name'>): BridgeTools => {
    const directory = join(deps.directory, name);
    const dnsmasq = services.get(name) ?? createDnsmasqProcess(commands, clock, directory);
    services.set(name, dnsmasq);
    const policies = keptPolicies.get(name) ?? new BridgePolicies({ clock, commands, directory });
    keptPolicies.set(name, policies);
    const openBook = (): Promise<AddressAllocator> => {
      const open = books.get(name) ?? readOnce(async () => new AddressAllocator(await dnsmasq.readSeats()));
      books.set(name, open);
      return open();
    };
    return {
      clock,
      commands,
      directory,
      dnsmasq,
      policies,
      ports,
      routing,
      openBook,
      closeBook: () => books.delete(name),
    };
  };
  return {
    type: 'bridge',
    render: (spec) => renderBridge(spec, toolsOf(spec).directory),
    observe: (network, signal) => observe(toolsOf(network), network, signal),
    keep: (spec, observed) => keepBridge(toolsOf(spec), spec, observed),
    async apply(network, step, signal) {
      // Release 0.2 accepted router advertisements on IPv4-only bridges, and an up-to-date bridge is not configured again.
      if (step.action === 'guardPorts' && !secured.has(network.uid)) {
        await ignoreAdvertisements(commands, network.interface, signal);
        secured.add(network.uid);
      }
      const act = (): Promise<void> => apply(toolsOf(network), network, step, signal);
      // Serialized, because an instance's start and the network's reconcile could write one NIC's files at the same time.
      return step.action === 'putHost' ? turns.take(step.host.id, signal, act) : act();
    },
    async releaseNic(id, keeper, signal) {
      for (const name of await listDirectory(deps.directory)) {
        if (name === keeper || !(await isAccessible(join(deps.directory, name, hostsDirectory, id))))
          continue;
        const tools = toolsOf({ name });
        await forgetHost(tools, networkInterfaceName(name), id, signal);
        await tools.policies.putAgain(signal);
      }
    },
    async listAssigned(network, id) {
      const { ipv4Address = [], ipv6Addresses = [] } = (await toolsOf(network).openBook()).get(id) ?? {};
      return [ipv4Address, ipv6Addresses].flat();
    },
    readState: (network, signal) => readBridgeState(toolsOf(network), network, signal),
    async putPolicies(network, plan, signal) {
      const { openBook, policies } = toolsOf(network);
      await policies.put(network, await openBook(), plan, signal);
    },
    listNics: (name) => keptPolicies.get(name)?.listOwners(),
    async putDirectory(network, { names, routes }, signal) {
      await toolsOf(network).dnsmasq.putNames(
        names.map(({ name, address }) => `${address} ${name}\n`).join(''),
      );
      await setRemoteNicRoutes(toolsOf(network), network, routes, signal);
    },
  };
}

interface BridgeTools {
  readonly clock: Clock;
  readonly commands: CommandRunner;
  readonly directory: string;
  readonly dnsmasq: DnsmasqProcess;
  readonly policies: BridgePolicies;
  readonly ports: NicPortFilter;
  readonly routing: PortRoutes;
  /** There is one address book per network, so that concurrent callers see each other's assignments. */
  readonly openBook: () => Promise<AddressAllocator>;
  readonly closeBook: () => void;
}

async function observe(
  { commands, dnsmasq, ports }: BridgeTools,
  network: NetworkRef,
  signal: AbortSignal,
): Promise<NetworkObservation> {
  const [links, chains, netconf, service, hostIds] = await Promise.all([
    listLinks(commands, signal),
    commands.run({ program: 'nft', args: ['--json', 'list', 'chains'] }, signal),
    commands.run({ program: 'ip', args: ['-json', 'netconf', 'show'] }, signal),
    dnsmasq.observe(),
    // A NIC's rules are written before its DHCP entry, so a crash can leave only the rules.
    dnsmasq.listHosts().then((known) => ports.list(network, known)),
  ]);
  const { forwardsIpv4, forwardsIpv6 } = parseForwarding(netconf);
  const link = findLink(links, network);
  const own = link?.ownerUid === undefined ? undefined : link;
  const found = {
    [bridgeComponentIds.trunk]: parseFirewallDigest(chains, trunkTable(network.interface)),
    [bridgeComponentIds.link]: own && (own.isUp ? digestOf(describeLink(own)) : 'down'),
    [bridgeComponentIds.firewall]: parseFirewallDigest(chains, firewallTable(network.interface)),
    ...Object.fromEntries(findTunnels(links, network)),
    [bridgeComponentIds.forwardIpv4]: forwardsIpv4 ? forwardingEnabledMarker : undefined,
    [bridgeComponentIds.forwardIpv6]: forwardsIpv6 ? forwardingEnabledMarker : undefined,
    // A dnsmasq whose interface has disappeared listens on nothing, so it is restarted with the interface.
    [bridgeComponentIds.service]: service && (own === undefined ? 'deaf' : service),
  };
  return {
    ...(own?.ownerUid === undefined ? {} : { ownerUid: own.ownerUid }),
    pieces: new Map(
      Object.entries(found).filter((entry): entry is [string, string] => entry[1] !== undefined),
    ),
    hostIds,
  };
}

function keepBridge(
  { commands, directory }: BridgeTools,
  spec: NetworkSpec,
  { pieces }: NetworkObservation,
): void {
  const rules = renderBridge(spec, directory).filter(
    ({ id }) => id === bridgeComponentIds.firewall || id === bridgeComponentIds.trunk,
  );
  const loaded = rules.filter(({ id, digest }) => pieces.get(id) === digest);
  for (const { text } of loaded) enforcedNftTablesOf(commands).keep(text);
  // A repair must not turn on forwarding without the rules that guard it.
  if (loaded.length === rules.length)
    enforceNetworkExpectations(commands, directory, spec, expectBridge(spec), JSON.stringify(spec));
}

async function apply(
  tools: BridgeTools,
  network: NetworkRef,
  step: NetworkStep,
  signal: AbortSignal,
): Promise<void> {
  if (step.action === 'putPiece' || step.action === 'removePiece') {
    const kept = enforcedHostStateOf(tools.commands);
    // For an unchanged network, the step is a repair, which an audit must see first in order to report it.
    if (kept.has(tools.directory, JSON.stringify(network)))
      await Promise.allSettled([kept.audit([tools.directory], signal)]);
    else await kept.suspend(tools.directory);
  }
  switch (step.action) {
    case 'putPiece':
      await putPiece(tools, step.network, step.piece, signal);
      return;
    case 'removePiece':
      await removePiece(tools, network, step.id, signal);
      return;
    case 'putHost':
      await putHost(tools, step.network, step.host, signal);
      return;
    case 'guardPorts':
      await tools.ports.enforce(step.ids, signal, network.interface);
      return;
    case 'removeHost':
      await removeHost(tools, network, step.id, signal);
      return;
    case 'deleteNetwork':
      await deleteNetwork(tools, network, signal);
  }
}

async function putPiece(
  { commands, directory, dnsmasq }: BridgeTools,
  network: NetworkSpec,
  piece: NetworkComponent,
  signal: AbortSignal,
): Promise<void> {
  if (piece.id.startsWith(tunnelComponentPrefix)) return putTunnel(commands, network, piece, signal);
  switch (piece.id) {
    case bridgeComponentIds.link:
      // It would not listen on a new interface, and a later observation could not tell.
      if (findLink(await listLinks(commands, signal), network) === undefined) await dnsmasq.stop(signal);
      await ensureBridgeLink(commands, network, signal);
      return;
    case bridgeComponentIds.firewall:
    case bridgeComponentIds.trunk:
      await enforcedNftTablesOf(commands).replace([piece.text], signal);
      return;
    case bridgeComponentIds.forwardIpv4:
      await enableForwarding(commands, 'ipv4', signal);
      return;
    case bridgeComponentIds.forwardIpv6:
      await enableForwarding(commands, 'ipv6', signal);
      return;
    case bridgeComponentIds.service:
      await mkdir(directory, { recursive: true, mode: 0o755 });
      if (network.isJoined !== true) await dnsmasq.putNames('');
      await dnsmasq.start(piece, signal);
  }
}

/** Works even if the network's interface is gone, because the rules are found by its name. */
async function removePiece(
  { commands, dnsmasq }: BridgeTools,
  network: NetworkRef,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  if (id.startsWith(tunnelComponentPrefix)) return removeTunnel(commands, id, signal);
  switch (id) {
    case bridgeComponentIds.trunk:
      await loadRules(commands, dropTable(`bridge ${trunkTable(network.interface)}`), signal);
      return;
    case bridgeComponentIds.link:
      await commands.run({ program: 'ip', args: ['link', 'delete', 'dev', network.interface] }, signal);
      return;
    case bridgeComponentIds.firewall:
      await loadRules(commands, dropTable(`inet ${firewallTable(network.interface)}`), signal);
      return;
    case bridgeComponentIds.service:
      await dnsmasq.stop(signal);
  }
}

async function putHost(
  tools: BridgeTools,
  spec: NetworkSpec,
  host: NetworkHost,
  signal: AbortSignal,
): Promise<void> {
  const { dnsmasq, openBook, policies, ports, routing } = tools;
  const { id, isUnfiltered, onLink = [] } = host;
  const wanted = host.routes?.filter((route) => !onLink.some((one) => containsSubnet(one, route))) ?? [];
  policies.note(id, host.owner);
  if (host.isBarred === true) return barHost(tools, spec, id, signal);
  if (!isUnfiltered) await ports.checkKernel(signal);
  const book = await openBook();
  book.noteRefusal(host);
  const usurper = book.findUsurper(host);
  if (usurper !== undefined) {
    await barHost(tools, spec, usurper, signal);
    await ports.enforce([usurper], signal, spec.interface);
    await forgetHost(tools, spec.interface, usurper, signal);
  }
  const leases = book.get(id) === undefined ? await dnsmasq.readLeases() : new Map<string, string>();
  const guard = (held: NicAddresses, routes: readonly string[]): Promise<void> => {
    policies.note(id, host.owner, [
      ...routes,
      ...(host.routes?.filter((route) => !wanted.includes(route)) ?? []),
    ]);
    const addresses = { ...addressesOf(spec, held, onLink), routes };
    const rules = isUnfiltered ? buildUnfilteredPortRules(id, host) : buildPortRules(id, addresses, host);
    return ports.put(spec, id, rules, signal);
  };
  let seat = book.get(id);
  try {
    seat = book.take(spec, host, leases);
  } catch (error) {
    // The NIC keeps its current addresses, but loses the routes that it is no longer granted.
    if (seat !== undefined) await guard(seat, await routing.keep(id, wanted, signal));
    throw error;
  }
  const { routes, refusal } = await routing.put({ id, network: spec, seat }, wanted, signal);
  await guard(seat, routes);
  await dnsmasq.putHost({ id, seat, ...namesOf(spec, host) }, spec.interface, signal);
  if (refusal !== undefined) throw refusal;
}

async function barHost(
  { ports, routing }: BridgeTools,
  spec: NetworkSpec,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  await routing.remove(id, signal);
  await ports.put(spec, id, buildBlockedPort(id), signal);
}

function namesOf({ dns, isJoined }: NetworkSpec, { name }: NetworkHost) {
  const domain = `${name?.namespace ?? ''}.${dns.domain}`;
  const qualify = (names: readonly string[]): string => names.map((one) => `${one}.${domain}`).join(' ');
  return {
    // A bridge that spans members gets its DNS names from its cluster-wide `Directory` instead.
    name: name === undefined || isJoined === true ? undefined : qualify([name.name, ...(name.aliases ?? [])]),
    domains: [...(name === undefined ? [] : [domain]), ...(dns.search ?? [])],
  };
}

function addressesOf(
  { ipv4, ipv6 }: NetworkSpec,
  { hwaddr, ipv4Address, ipv6Addresses }: NicAddresses,
  onLink: readonly string[],
): PortAddresses {
  const { true: more6 = [], false: more4 = [] } = Object.groupBy(onLink, (one) => String(one.includes(':')));
  return {
    hwaddr,
    linkLocal: linkLocalAddress(hwaddr),
    ipv4: ipv4 === undefined ? 'any' : [...new Set([ipv4Address ?? [], more4].flat())],
    ipv6: ipv6 === undefined ? 'any' : [...new Set([...ipv6Addresses, ...more6])],
  };
}

async function removeHost(
  tools: BridgeTools,
  network: NetworkRef,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const { ports, routing } = tools;
  await routing.remove(id, signal);
  if (await ports.remove(network, id, signal)) await forgetHost(tools, network.interface, id, signal);
  else if (await ports.isUnfiltered(network, id)) {
    // Block the NIC: it is in no spec, as when its profile was deleted, so revoking its grant would otherwise have no effect.
    await ports.put(network, id, buildBlockedPort(id), signal);
    await ports.enforce([id], signal, network.interface);
  }
}

async function forgetHost(
  { dnsmasq, openBook, policies }: BridgeTools,
  bridge: string,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  await dnsmasq.removeHost(id, bridge, signal);
  (await openBook()).release(id);
  policies.forget(id);
}

async function deleteNetwork(tools: BridgeTools, network: NetworkRef, signal: AbortSignal): Promise<void> {
  const { pieces, hostIds } = await observe(tools, network, signal);
  for (const id of hostIds) await tools.routing.remove(id, signal);
  await removeLastNics(hostIds, (id) => tools.ports.remove(network, id, signal), tools.clock, signal);
  await tools.policies.remove(network, signal);
  for (const key of [tools.directory, remoteNicRoutesFile(tools.directory)])
    await enforcedHostStateOf(tools.commands).release(key);
  // A table that is missing just now must not come back.
  enforcedNftTablesOf(tools.commands).keep(
    dropTable(`inet ${firewallTable(network.interface)}`) +
      dropTable(`bridge ${trunkTable(network.interface)}`),
  );
  tools.closeBook();
  // The files are removed before the network's last piece, because leftover files would never be found once no piece remains.
  await tools.dnsmasq.stop(signal);
  await rm(tools.directory, { recursive: true, force: true });
  for (const id of [...pieces.keys()].toReversed()) await removePiece(tools, network, id, signal);
}
