import { join } from 'node:path';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import { clusterName } from '../../api/names.ts';
import { isOvn } from '../../api/network/ovn.ts';
import { awaitsDrainAckFrom } from '../../api/policy/draining.ts';
import { networkForwards } from '../../api/generated/resources.ts';
import { describeError } from '../../base/describe-error.ts';
import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import { acknowledgeForward } from '../../workflows/acknowledge-forward.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { BgpAgent } from '../bgp/bgp-agent.ts';
import { enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import { HostError } from '../exec/host-error.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { hasPortsOn, listNetworkHosts } from '../instance/spec/network-ports.ts';
import type { StrayList } from '../instance/strays/stray-list.ts';
import { createNetworkAgent, type NetworkRecord } from '../network/network-agent.ts';
import { createPolicyReconciler, type ReconcilePolicies } from '../network/policy-reconciler.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { sendStatusEntryToLeader } from '../shared/report-member-status-entry.ts';
import { queueOf } from './loop.ts';
import type { TunnelProbeReport } from './tunnel-loop.ts';
import type { WireGuardLoop } from './wireguard-loop.ts';

export function createNetworkLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  strays: StrayList,
  bgp: Pick<BgpAgent, 'sessionsOf'>,
  tunnels: Pick<WireGuardLoop, 'findProblem'> & {
    readonly findReport: (network: string) => TunnelProbeReport | undefined;
  },
) {
  const { host } = deps;
  const records = createRecordStore<NetworkRecord>(join(host.places.records, 'networks'));
  const reconcile = createNetworkAgent({
    ...deps,
    records,
    drivers: host.networks,
    networks: informers.networks,
    listHosts: (network) => listNetworkHosts(network, informers, strays),
    getCluster: () => informers.clusters.get(clusterName),
    portsSynced: informers.ports.synced,
    reconcilePolicies: withAcknowledgements(
      deps,
      informers.forwards,
      createPolicyReconciler(deps, informers, host.networks),
    ),
    async remarkOn(stored, spec, signal) {
      const problem = spec.tunnel?.outerRemotes && tunnels.findProblem();
      if (problem !== undefined) throw new HostError('NotSupported', `encrypting the tunnels: ${problem}`);
      const told = stored.status?.members?.find(({ name }) => name === deps.memberName);
      const chassis = isOvn(stored) ? host.ovn?.state : undefined;
      const probeAddress = chassis?.kind === 'up' ? chassis.probeAddress : undefined;
      const isProbed = host.hasKernel === true && (spec.tunnel ?? probeAddress) !== undefined;
      const report = tunnels.findReport(spec.name);
      // After a restart of musterd, the earlier result stands until the next probes have ended.
      const { unreachable, isOpen = unreachable === undefined } = report ?? {
        unreachable: isProbed ? told?.unreachable : undefined,
      };
      const probing =
        isProbed && report === undefined && (told?.state !== 'Created' || told.probing === true);
      // What the rules seem to say of a tunnel does not count while its packets pass.
      const { tunnel: _open, ...local } = spec;
      const firewall =
        stored.spec.type === 'bridge' ? await host.findObstacles?.(isOpen ? local : spec, signal) : undefined;
      const bgpPeers = bgp.sessionsOf(spec.name);
      const missing = await enforcedHostStateOf(host.commands).recheck(
        { kind: 'Network', name: spec.name },
        signal,
      );
      return {
        ...(firewall === undefined ? {} : { firewall }),
        ...(bgpPeers && { bgpPeers }),
        ...(probing && { probing }),
        ...(probeAddress !== undefined && { probeAddress }),
        ...(unreachable && { unreachable }),
        ...(missing.length > 0 && {
          message: `cannot restore ${formatTruncatedList(missing.map(({ what }) => what))}`,
        }),
      };
    },
    hasPortsOn: (bridge, signal) => hasPortsOn(host.instances, bridge, signal),
  });
  return { queue: queueOf(deps, 'networks', 1, reconcile), records };
}

/** Once a network's rules are in force, acknowledges the targets that they no longer contain. For OVN, the leader does that. */
function withAcknowledgements(
  tools: AgentTools,
  forwards: Informer<NetworkForward>,
  reconcile: ReconcilePolicies,
): ReconcilePolicies {
  const { clusterApi, logger, memberName } = tools;
  const acknowledge = async (forward: NetworkForward, signal: AbortSignal): Promise<void> => {
    const isTaken = await sendStatusEntryToLeader(
      tools,
      networkForwards,
      forward,
      forward.status?.revision,
      signal,
    );
    if (isTaken === undefined) await acknowledgeForward(clusterApi, forward, [memberName], signal);
  };
  return async (network, signal) => {
    // Read before the reconcile, so that the rules are planned from these versions or later ones.
    const pending = forwards
      .list()
      .filter(
        (forward) =>
          forward.spec.network === network.metadata.name && awaitsDrainAckFrom(forward, memberName),
      );
    await reconcile(network, signal);
    if (isOvn(network)) return;
    // A lost acknowledgement only delays a stop until its deadline, so it must not put the network into an error state.
    await Promise.all(
      pending.map((forward) =>
        acknowledge(forward, signal).catch((error: unknown) => {
          signal.throwIfAborted();
          logger.warn(
            { forward: forward.metadata.name, cause: describeError(error) },
            'cannot acknowledge a forward',
          );
        }),
      ),
    );
  };
}
