import type { KubernetesObject } from '../../api/meta.ts';
import { isCephReady, usesManagedCeph } from '../../api/storage/ceph.ts';
import type { Informer } from '../../runtime/informer.ts';
import { listKeysWhere, mergeKeys, relatedKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import { createCephAgent } from '../ceph/ceph-agent.ts';
import { createCephAdminAgent } from '../ceph/admin-agent.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { queueOf } from './loop.ts';

/** Two queue keys, so that a keeper that waits for unresponsive monitors does not block starting them. */
const both = ['daemons', 'keeper'];

export function createCephLoop(deps: HostAgentDeps, { cephClusters, cephDisks, members }: AgentInformers) {
  const { ceph } = deps.host;
  const all = { ...deps, cephClusters, cephDisks, members };
  const agents = ceph && {
    daemons: createCephAgent({ ...all, ceph }),
    keeper: createCephAdminAgent({ ...all, tools: ceph.tools }),
  };
  const queue = queueOf(deps, 'ceph', 2, async (key, signal) =>
    (key === 'keeper' ? agents?.keeper : agents?.daemons)?.(key, signal),
  );
  for (const key of both) queue.add(key);
  const on = <T extends KubernetesObject>(informer: Informer<T>, what: (object: T) => unknown): KeyStream =>
    relatedKeys(informer, (change) => (createChangePredicate(what)(change) ? both : []));
  const keys = mergeKeys(
    on(cephClusters, ({ spec, status: { conditions: _said, report: _seen, ...orders } = {} }) => [
      spec,
      orders,
    ]),
    on(cephDisks, ({ metadata, spec }) => [spec, metadata.deletionTimestamp, metadata.annotations]),
  );
  return { queue, keys };
}

/** Emits the keys of the pools that may be waiting for Ceph, when it becomes ready. */
export function requeuePoolsOnCephReady({ cephClusters, pools }: AgentInformers): KeyStream {
  return relatedKeys(cephClusters, ({ before, after }) =>
    isCephReady(after) && !isCephReady(before) ? listKeysWhere(pools, usesManagedCeph) : [],
  );
}
