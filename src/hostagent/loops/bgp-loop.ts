import { secrets } from '../../api/builtin.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { bgpPasswordsSecret } from '../../api/network/bgp.ts';
import type { Informer } from '../../runtime/informer.ts';
import { debouncedKeys, mergeKeys } from '../../runtime/key-stream.ts';
import { BgpAgent } from '../bgp/bgp-agent.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { listNetworkHosts } from '../instance/spec/network-ports.ts';
import { queueOf } from './loop.ts';

const quietMs = 100;

export function createBgpLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  onChange: (network: string) => void,
) {
  const { clock, clusterApi, host, memberName } = deps;
  const { forwards, instances, members, networks, ports, profiles } = informers;
  const running = { list: () => instances.list().filter(({ status }) => status?.state === 'Running') };
  const agent = new BgpAgent({
    speaker: host.bgp,
    onChange,
    readWorld: () => ({
      memberName,
      isEvacuated: members.get(memberName)?.spec.evacuated === true,
      networks: deps.isInWitnessMode?.() === true ? [] : networks.list(),
      forwards: forwards.list(),
      listNics: (network) =>
        listNetworkHosts(network, { instances: running, ports, profiles }, { listRunning: () => [] }),
    }),
    readPasswords: async (signal) =>
      (await clusterApi.get(secrets, { namespace: systemNamespace, name: bgpPasswordsSecret }, signal))
        ?.data ?? {},
  });
  const isWanted = (): boolean => networks.list().some(({ spec }) => spec.bgp !== undefined);
  // Routes must not be withdrawn only because the caches are still empty.
  const cache = { isFilled: false };
  void Promise.all([forwards.synced, ports.synced]).then(() => (cache.isFilled = true));
  const queue = queueOf(deps, 'BGP', 1, async (_key, signal) =>
    cache.isFilled || !isWanted() ? agent.reconcile(signal) : { recheckMs: 1_000 },
  );
  // Runs even if no network uses BGP, because a speaker may have outlived its network.
  queue.add(memberName);
  const follow = <T extends KubernetesObject>(informer: Informer<T>) =>
    debouncedKeys(informer, isWanted, () => [memberName], { quietMs, clock });
  const keys = mergeKeys(
    debouncedKeys(
      networks,
      ({ before, after }) => (before?.spec.bgp ?? after?.spec.bgp) !== undefined || isWanted(),
      () => [memberName],
      { quietMs, clock },
    ),
    ...[follow(forwards), follow(instances), follow(members), follow(ports)],
  );
  return { queue, keys, agent };
}
