import { join } from 'node:path';
import type { AgentInformers } from '../informers.ts';
import { hasPortsOn, listNetworkHosts } from '../instance/spec/network-ports.ts';
import type { StrayList } from '../instance/strays/stray-list.ts';
import { createNetworkAgent, type NetworkRecord } from '../network/network-agent.ts';
import { createPolicyReconciler } from '../network/policy-reconciler.ts';
import { createRecordStore } from '../record-store.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import type { BgpAgent } from '../bgp/bgp-agent.ts';
import { HostError } from '../exec/host-error.ts';
import { queueOf } from './loop.ts';
import type { WireGuardLoop } from './wireguard-loop.ts';
import { clusterName } from '../../api/names.ts';
import { withAcknowledgements } from '../network/with-acknowledgements.ts';

export function createNetworkLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  strays: StrayList,
  bgp: Pick<BgpAgent, 'sessionsOf'>,
  wireGuard: Pick<WireGuardLoop, 'findProblem'>,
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
      const problem = spec.tunnel?.outerRemotes && wireGuard.findProblem();
      if (problem !== undefined) throw new HostError('NotSupported', `encrypting the tunnels: ${problem}`);
      const firewall = stored.spec.type === 'bridge' ? await host.findObstacles?.(spec, signal) : undefined;
      const bgpPeers = bgp.sessionsOf(spec.name);
      return { ...(firewall === undefined ? {} : { firewall }), ...(bgpPeers && { bgpPeers }) };
    },
    hasPortsOn: (bridge, signal) => hasPortsOn(host.instances, bridge, signal),
  });
  return { queue: queueOf(deps, 'networks', 1, reconcile), records };
}
