import { join } from 'node:path';
import type { AgentInformers } from '../informers.ts';
import { hasPortsOn, listNetworkHosts } from '../instance/network-ports.ts';
import type { StrayList } from '../instance/stray-list.ts';
import { createNetworkAgent, type NetworkRecord } from '../network/network-agent.ts';
import { createPolicyKeeper } from '../network/policy-keeper.ts';
import { createRecordStore } from '../record-store.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import { queueOf } from './loop.ts';

export function createNetworkLoop(deps: HostAgentDeps, informers: AgentInformers, strays: StrayList) {
  const { host } = deps;
  const records = createRecordStore<NetworkRecord>(join(host.places.records, 'networks'));
  const reconcile = createNetworkAgent({
    ...{ ...deps, records },
    drivers: host.networks,
    networks: informers.networks,
    listHosts: (network) => listNetworkHosts(network, informers, strays),
    keepPolicies: createPolicyKeeper(deps, informers, host.networks),
    hasPortsOn: (bridge, signal) => hasPortsOn(host.instances, bridge, signal),
  });
  return { queue: queueOf(deps, 'networks', 1, reconcile), records };
}
