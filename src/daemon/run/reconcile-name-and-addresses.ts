import { clusters, members } from '../../api/generated/resources.ts';
import { reconcileAddresses } from '../../membership/addresses/reconcile-addresses.ts';
import type { AddressesDeps } from '../../membership/addresses/member-endpoints.ts';
import { reconcileKubeconfig } from '../../membership/addresses/reconcile-kubeconfig.ts';
import type { KubeconfigEditor } from '../../membership/files/kubeconfig-file.ts';
import { reconcileName } from '../../membership/renaming/reconcile-name.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import type { Consensus } from '../../consensus/consensus.ts';

export interface NameAndAddressesDeps extends Pick<AddressesDeps, 'apiServer' | 'context'> {
  readonly consensus: Pick<Consensus, 'listen' | 'membership' | 'port' | 'store'>;
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  /** Authenticates as this member. */
  readonly agentApi: ClusterApi;
  readonly kubeconfig: KubeconfigEditor;
  readonly stopWork: () => Promise<void>;
}

/** Reconciles this member's name and addresses with its Member object. Resolves with the new name after a rename. */
export async function reconcileNameAndAddresses(
  deps: NameAndAddressesDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { consensus, clusterApi, agentApi, kubeconfig, stopWork } = deps;
  const context = { ...deps.context, logger: deps.context.logger.child({ part: 'self' }) };
  const { clock, random, logger } = context;
  const { id, name } = context.config;
  const options = { clusterApi: agentApi, clock, random, logger };
  const informers = {
    members: createInformer(members, options),
    clusters: createInformer(clusters, options),
  };
  for (const informer of Object.values(informers)) informer.start(signal);
  const { store, membership } = consensus;
  const named = new AbortController();
  const either = AbortSignal.any([signal, named.signal]);
  const self = { store, peers: membership.peers, clusterApi, stopWork, self: { id, name }, clock, logger };
  const [known] = await Promise.all([
    reconcileName({ ...self, members: informers.members }, signal).finally(() =>
      named.abort(new Error('the member is restarting')),
    ),
    reconcileAddresses({ ...deps, ...informers, context }, either),
    reconcileKubeconfig({ ...informers, kubeconfig, memberName: name, clock, logger }, either),
  ]);
  return known;
}
