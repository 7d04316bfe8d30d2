import { isDeepStrictEqual } from 'node:util';
import { findCondition } from '../../api/conditions.ts';
import { networkSettings } from '../../api/defaults.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Network, NetworkStatusMember } from '../../api/generated/network.ts';
import { networks as resource } from '../../api/generated/resources.ts';
import { spansMembers, hasTunnels, isOverlayBridge } from '../../api/network/network.ts';
import { lacksParent } from '../../api/network/parent-network.ts';
import { describeError } from '../../base/describe-error.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { runAll } from '../../base/run-all.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { AgentTools, Reconcile } from '../shared/agent-tools.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { createMemberPartAgent } from '../shared/member-part-agent.ts';
import type { RecordStore } from '../shared/record-store.ts';
import { buildNetworkSpec, findMemberMeshNode } from './build-network-spec.ts';
import { convergeNetworkComponents } from './converge-network-components.ts';
import type { NetworkDriver, NetworkHost, NetworkRef, NetworkSpec } from './driver.ts';
import { planNicDhcpAndRules, planNetworkRemoval } from './plan.ts';
import type { ReconcilePolicies } from './policy-reconciler.ts';

export type NetworkDrivers = Readonly<
  Record<'bridge', NetworkDriver> & Partial<Record<NetworkDriver['type'], NetworkDriver>>
>;

export interface NetworkRecord {
  readonly uid: string;
  readonly type: NetworkDriver['type'];
  readonly interface: string;
  /** Host interfaces that were added as ports, and may still be ports. */
  readonly externalInterfaces?: readonly string[];
}

export interface NetworkAgentDeps extends AgentTools {
  readonly drivers: NetworkDrivers;
  readonly records: RecordStore<NetworkRecord>;
  readonly networks: Informer<Network>;
  /** Interfaces of the instances on this host that are attached to the network. */
  readonly listHosts: (network: Network) => readonly NetworkHost[];
  readonly getCluster?: () => Cluster | undefined;
  readonly portsSynced: Promise<void>;
  readonly reconcilePolicies: ReconcilePolicies;
  /** Returns an additional message for a created network. */
  readonly remarkOn?: (
    stored: Network,
    spec: NetworkSpec,
    signal: AbortSignal,
  ) => Promise<Omit<NetworkStatusMember, 'name' | 'state'>>;
  /** Whether a local instance runs with a port on this bridge, whether or not the API knows it. */
  readonly hasPortsOn: (bridge: string, signal: AbortSignal) => Promise<boolean>;
}

const subnetWait = 'waiting for a subnet';

/** Creates this member's part of each network, and keeps the instances' DHCP and DNS entries up to date. */
export function createNetworkAgent(deps: NetworkAgentDeps): Reconcile {
  return createMemberPartAgent(deps, {
    resource,
    informer: deps.networks,
    records: deps.records,
    isUsedHere: (stored) => deps.listHosts(stored).length > 0,
    isCarrying: (record, signal) => deps.hasPortsOn(record.interface, signal),
    create: (stored, record, signal) =>
      createNetwork(deps, stored, record, signal).catch(async (error: unknown) => {
        // Instances keep running while a tunnel or dnsmasq fails, so a tightened ACL must still be applied.
        if (record !== undefined) await Promise.allSettled([deps.reconcilePolicies(stored, signal)]);
        throw error;
      }),
    tearDown: (name, record, signal) => tearDownNetwork(deps.drivers, name, record, signal),
  });
}

export async function tearDownNetwork(
  drivers: NetworkDrivers,
  name: string,
  { uid, type, interface: interfaceName, externalInterfaces: takenInterfaces = [] }: NetworkRecord,
  signal: AbortSignal,
): Promise<void> {
  const network: NetworkRef = { name, uid, interface: interfaceName, takenInterfaces };
  const driver = requireDriver(drivers, type, `removing network ${name}`);
  for (const step of planNetworkRemoval(await driver.observe(network, signal), uid)) {
    await driver.apply(network, step, signal);
  }
}

async function createNetwork(
  {
    drivers,
    getCluster,
    reconcilePolicies,
    listHosts,
    logger,
    memberName,
    portsSynced,
    records,
    remarkOn,
  }: NetworkAgentDeps,
  stored: Network,
  record: NetworkRecord | undefined,
  signal: AbortSignal,
): Promise<NetworkStatusMember> {
  const { name } = stored.metadata;
  const { type } = stored.spec;
  const driver = requireDriver(drivers, type, `creating network ${name}`);
  const spec = buildNetworkSpec(stored, memberName, getCluster?.());
  const wait = findWait(stored, record, memberName) ?? driver.findWait?.(spec);
  if (wait !== undefined) return { name: memberName, state: 'Pending', message: wait };
  const { externalInterfaces } = spec;
  const known: NetworkRecord = { uid: spec.uid, type, interface: spec.interface };
  // Interfaces are recorded before they are added as ports and dropped after they are released, so that none is left behind.
  const takenInterfaces = [...new Set([...(record?.externalInterfaces ?? []), ...externalInterfaces])];
  const taking = { ...known, externalInterfaces: takenInterfaces };
  // Each write syncs the disk twice, and most passes are resyncs that change nothing.
  if (!isDeepStrictEqual(record, taking)) await records.put(name, taking);
  const { failure, observed } = await convergeNetworkComponents(driver, { ...spec, takenInterfaces }, signal);
  driver.keep?.(spec, observed);
  if (failure === undefined && takenInterfaces.length > externalInterfaces.length) {
    await records.put(name, { ...known, externalInterfaces });
  }
  // The network was created before its subnet turned out to belong to another network, and has now released that subnet.
  if (!isAllocated(stored)) {
    if (failure !== undefined) throw failure;
    return { name: memberName, state: 'Pending', message: subnetWait };
  }
  // With an empty cache, all NICs would appear to be gone, and would lose their routes.
  if (spansMembers(stored)) await raceWithAbort(portsSynced, signal);
  const steps = planNicDhcpAndRules(spec, listHosts(stored), observed).map(
    (step) => () =>
      driver.apply(spec, step, signal).catch((error: unknown) => {
        // One instance that cannot get its address or its rules reports that itself, and must not block the others.
        if (step.action !== 'putHost' || !isHostError(error, 'CommandFailed', 'InUse', 'NoSpace'))
          throw error;
        logger.warn({ network: name, cause: describeError(error) }, 'cannot assign an instance its address');
      }),
  );
  await runAll(steps, signal).catch((error: unknown) => {
    throw failure ?? error;
  });
  if (failure !== undefined) throw failure;
  await reconcilePolicies(stored, signal);
  return { name: memberName, state: 'Created', ...(await remarkOn?.(stored, spec, signal)) };
}

/**
 * Returns what the network waits for, if anything. A created network that has lost its subnet does not wait, but
 * releases it.
 */
function findWait(
  stored: Network,
  record: NetworkRecord | undefined,
  memberName: string,
): string | undefined {
  if (lacksParent(stored, memberName))
    return 'has no parent on this member; set one in spec.members or spec.parent';
  if (!isAllocated(stored)) return record !== undefined && isRefused(stored) ? undefined : subnetWait;
  return awaitsMeshNodeAllocation(stored, memberName) ? "waiting for this member's allocation" : undefined;
}

/** Whether every requested subnet has been allocated. */
function isAllocated(network: Network): boolean {
  const { ipv4, ipv6 } = networkSettings(network);
  const { ipv4Address, ipv6Address } = network.status ?? {};
  const waits = (wanted: string, chosen: string | undefined): boolean =>
    wanted !== 'none' && wanted !== '' && chosen === undefined;
  return !waits(ipv4.address, ipv4Address) && !waits(ipv6.address, ipv6Address);
}

/** Whether the controller has refused the network a subnet, as opposed to not having chosen one yet. */
function isRefused({ status }: Network): boolean {
  return findCondition(status, 'Allocated')?.status === 'False';
}

function requireDriver(drivers: NetworkDrivers, type: NetworkDriver['type'], doing: string): NetworkDriver {
  const driver = drivers[type];
  if (driver !== undefined) return driver;
  throw new HostError('NotSupported', `${doing}: this member does not support networks of type ${type}`);
}

/** Whether the controller has yet to allocate this member's node in a joined bridge. Throws if the allocation is unusable. */
export function awaitsMeshNodeAllocation(network: Network, memberName: string): boolean {
  if (!isOverlayBridge(network)) return false;
  const node = findMemberMeshNode(network, memberName);
  const { ipv4Address, ipv6Address, nodes = [], tunnelId } = network.status ?? {};
  if (node === undefined || (hasTunnels(network) && tunnelId === undefined)) return true;
  const refuse = (problem: string): never => {
    throw new HostError('NotSupported', `joining network ${network.metadata.name}: ${problem}`);
  };
  if (ipv4Address !== undefined && !containsSubnet(ipv4Address, node.ipv4Address ?? ''))
    refuse('no IPv4 address is left for this member; use a larger subnet');
  if (ipv6Address?.endsWith('/64') === false)
    refuse('the IPv6 subnet of a bridge that spans members must be a /64');
  if (!hasTunnels(network)) return false;
  if (node.tunnelAddress === undefined)
    refuse("this member's address is a host name; set its tunnel endpoint in spec.members[].tunnelAddress");
  const families = new Set(nodes.flatMap(({ tunnelAddress }) => tunnelAddress?.includes(':') ?? []));
  if (families.size > 1 && node.tunnelAddress?.includes(':') === true)
    refuse("the other members' tunnels use IPv4; set an IPv4 spec.members[].tunnelAddress for this one");
  return false;
}
