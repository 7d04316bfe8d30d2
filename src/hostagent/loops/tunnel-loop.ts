import { isDeepStrictEqual } from 'node:util';
import type { Network, NetworkStatusMember } from '../../api/generated/network.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { clusterName } from '../../api/names.ts';
import { hasTunnels } from '../../api/network/network.ts';
import { isOvn } from '../../api/network/ovn.ts';
import { mayTearDown } from '../../api/pending-deletion.ts';
import { linkLocalAddress } from '../../base/net/eui64.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { buildNetworkSpec } from '../network/build-network-spec.ts';
import { explainTunnelFailure, probeTunnel } from '../network/probe-tunnel.ts';
import { geneveOptionBytes, probeBridge } from '../ovn/probe-bridge.ts';
import { queueOf } from './loop.ts';

export interface TunnelProbeReport {
  readonly unreachable: NetworkStatusMember['unreachable'];
  /** Packets have reached every peer. */
  readonly isOpen: boolean;
}

const healthyMs = 30_000;
const brokenMs = 3_000;

const isOtherMesh = createChangePredicate(({ metadata, status }: Network) => [
  metadata.generation,
  status?.members?.map(({ name, probeAddress, state }) => [name, probeAddress, state]),
]);

/** Probes the tunnels to the other members. `wake` is called with a network whose result has changed. */
export function createTunnelProbeLoop(
  deps: HostAgentDeps,
  { clusters, networks }: AgentInformers,
  wake: (network: string) => void,
) {
  const { clock, host, memberName } = deps;
  const reports = new Map<string, TunnelProbeReport>();

  async function probe(network: Network, signal: AbortSignal): Promise<TunnelProbeReport> {
    const spec = buildNetworkSpec(network, memberName, clusters.get(clusterName));
    const link = isOvn(network) ? { interface: probeBridge, mtu: spec.mtu + geneveOptionBytes } : spec;
    const peers = listTargets(network).filter(
      ({ name }) => name !== memberName && isCreatedOnMember(network, name),
    );
    const results = await Promise.all(
      peers.map(async ({ name, address }) => ({
        member: name,
        result: await probeTunnel({ clock, commands: host.commands }, link, address, signal),
      })),
    );
    const unreachable = results.flatMap(({ member, result }) =>
      result === 'blocked' || result === 'tooLarge'
        ? { member, message: explainTunnelFailure(result, spec) }
        : [],
    );
    return {
      unreachable: unreachable.length === 0 ? undefined : unreachable,
      isOpen: results.every(({ result }) => result !== 'blocked'),
    };
  }

  const queue = queueOf(deps, 'tunnels', 4, async (name, signal) => {
    const network = networks.get(name);
    if (
      host.hasKernel !== true ||
      network === undefined ||
      !listTargets(network).some((one) => one.name === memberName) ||
      !isCreatedOnMember(network, memberName) ||
      mayTearDown(network)
    ) {
      reports.delete(name);
      return undefined;
    }
    const report = await probe(network, signal);
    if (!isDeepStrictEqual(report, reports.get(name))) wake(name);
    reports.set(name, report);
    return { recheckMs: report.unreachable === undefined ? healthyMs : brokenMs };
  });
  return { queue, keys: ownKeys(networks, isOtherMesh), findReport: (name: string) => reports.get(name) };
}

/** Returns the members that respond to probes. */
function listTargets(network: Network): readonly { readonly name: string; readonly address: string }[] {
  const { members = [], nodes = [] } = network.status ?? {};
  return hasTunnels(network)
    ? nodes.map(({ name, hwaddr, ipv4Address }) => ({
        name,
        address: ipv4Address ?? linkLocalAddress(hwaddr),
      }))
    : members.flatMap(({ name, probeAddress: address }) => (address === undefined ? [] : { name, address }));
}
