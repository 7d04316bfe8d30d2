import type { Cluster } from '../../api/generated/cluster.ts';
import { relatedKeys } from '../../runtime/key-stream.ts';
import { oldAndNewObjects } from '../../runtime/what-changed.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { queueOf } from './loop.ts';

/**
 * Records every granted directory, even if no instance of this member mounts it, because another member may reach the
 * same files. The queue's keys are the paths, so a grant that is revoked at once is recorded too.
 */
export function createHostPathGrantLoop(deps: HostAgentDeps, { clusters }: AgentInformers) {
  const recorded = new Set<string>();
  const queue = queueOf(deps, 'granted paths', 2, async (path, signal) => {
    await deps.host.paths?.recordGrant(path, signal);
    recorded.add(path);
    return undefined;
  });
  const listNew = ({ spec }: Cluster): readonly string[] =>
    (spec?.hostAccess ?? []).flatMap(({ paths = [] }) => paths).filter((path) => !recorded.has(path));
  for (const path of clusters.list().flatMap(listNew)) queue.add(path);
  const keys = relatedKeys(clusters, (change) => oldAndNewObjects(change).flatMap(listNew));
  return { queue, keys };
}
