import { clientAddressOf, memberAddressOf } from '../../api/cluster/client-address.ts';
import { virtualAddressOf } from '../../api/cluster/virtual-address-of.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterName } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { isAborted } from '../../runtime/backoff.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import type { Informer } from '../../runtime/informer.ts';
import { withMemberContexts, type KubeconfigFile, type ReachableCluster } from '../client/member-contexts.ts';
import type { KubeconfigEditor } from '../files/kubeconfig-file.ts';

export interface KubeconfigDeps {
  readonly kubeconfig: KubeconfigEditor;
  /** This host's member is listed first. */
  readonly memberName: string;
  readonly members: Informer<Member>;
  readonly clusters: Informer<Cluster>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const retryMs = 1_000;
const lookEveryMs = 60_000;

/** Updates this host's admin kubeconfig as members join, leave or change address. Runs until aborted. */
export async function reconcileKubeconfig(deps: KubeconfigDeps, signal: AbortSignal): Promise<void> {
  using changes = createChangeWaiter([deps.members, deps.clusters], deps.clock);
  for (let written = ''; !isAborted(signal);) {
    const cluster = describeReachable(deps);
    const key = JSON.stringify(cluster);
    // Until this host's own Member is listed, the file would switch to another one, which may not have joined yet.
    const isListed = cluster.members[0]?.name === deps.memberName;
    if (key !== written && isListed && (await tryRefresh(deps, cluster))) written = key;
    await changes.wait(key === written ? lookEveryMs : retryMs, signal);
  }
}

function describeReachable({ members, clusters, memberName }: KubeconfigDeps): ReachableCluster {
  const all = members.list().toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const own = all.filter(({ metadata }) => metadata.name === memberName);
  const others = all.filter(({ metadata }) => metadata.name !== memberName);
  const virtualAddress = virtualAddressOf(clusters.get(clusterName));
  return {
    members: [...own, ...others].map((member) => ({
      name: member.metadata.name,
      server: `https://${clientAddressOf(member)}`,
      memberServer: `https://${memberAddressOf(member)}`,
    })),
    virtualServer: virtualAddress === undefined ? undefined : `https://${virtualAddress}`,
  };
}

async function tryRefresh(deps: KubeconfigDeps, cluster: ReachableCluster): Promise<boolean> {
  try {
    await refresh(deps, cluster);
    return true;
  } catch (error) {
    const fields = { file: deps.kubeconfig.path, reason: describeError(error) };
    deps.logger.warn(fields, 'cannot update the kubeconfig');
    return false;
  }
}

async function refresh({ kubeconfig, logger }: KubeconfigDeps, cluster: ReachableCluster): Promise<void> {
  const isChanged = await kubeconfig.edit<KubeconfigFile>((file) => withMemberContexts(file, cluster));
  if (!isChanged) return;
  logger.debug(
    { file: kubeconfig.path, members: cluster.members.length },
    'the kubeconfig lists every member',
  );
}
