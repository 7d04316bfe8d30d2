import type { KubernetesObject } from '../../api/meta.ts';
import { isOvn } from '../../api/network/ovn.ts';
import type { Informer } from '../../runtime/informer.ts';
import { mergeKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { createOvnAgent } from '../ovn/ovn-agent.ts';
import { queueOf } from './loop.ts';
import type { createNetworkLoop } from './network-loop.ts';

const key = 'chassis';

export function createOvnLoop(
  deps: HostAgentDeps,
  { clusters, members, networks }: AgentInformers,
  { queue: networkQueue, records }: ReturnType<typeof createNetworkLoop>,
) {
  const { ovn } = deps.host;
  const reconcile =
    ovn &&
    createOvnAgent({
      ...deps,
      ovn,
      clusters,
      members,
      networks,
      async hasParts() {
        const found = await Promise.all((await records.list()).map((name) => records.get(name)));
        return found.some((record) => record?.type === 'ovn');
      },
      onChange() {
        for (const { metadata } of networks.list().filter(isOvn)) networkQueue.add(metadata.name);
      },
    });
  const queue = queueOf(deps, 'ovn', 1, reconcile ?? (() => Promise.resolve(undefined)));
  queue.add(key);
  const on = <T extends KubernetesObject>(informer: Informer<T>, what: (object: T) => unknown) =>
    relatedKeys(informer, (change) => (createChangePredicate(what)(change) ? [key] : []));
  const keys = mergeKeys(
    on(clusters, ({ spec, status }) => [spec?.ovn, status?.ovn]),
    on(members, ({ spec, status }) => [spec.address, spec.ovn, spec.roles, status?.ovn?.certificate]),
    on(networks, ({ metadata, status }) => [metadata.generation, status?.ovn?.uplink]),
  );
  return { queue, keys };
}
