import { isApiError } from '../../api/api-error.ts';
import { hasFeature } from '../../api/cluster/features.ts';
import type { Network } from '../../api/generated/network.ts';
import { networkForwards } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { mayNicHaveAclRules } from '../../api/policy/compile-policy.ts';
import { formatKey } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { isHostError } from '../exec/host-error.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { buildNetworkSpec } from './build-network-spec.ts';
import type { NetworkDriver } from './driver.ts';
import { planPolicies } from './plan-policies.ts';
import type { NicOwner, LocalNic, NetworkPolicies, PlanPolicies } from './policies.ts';

/** Applies a network's ACLs and forwards for all its local NICs, including one that is about to be attached. */
export type ReconcilePolicies = (network: Network, signal: AbortSignal, plugged?: NicOwner) => Promise<void>;

export function createPolicyReconciler(
  { clusterApi, events, memberName }: AgentTools,
  informers: AgentInformers,
  drivers: Readonly<Partial<Record<NetworkDriver['type'], NetworkDriver>>>,
): ReconcilePolicies {
  const { acls, addressSets, forwards, instances, namespaces, networks, ports } = informers;
  const caches = { areFilled: false };
  const filled = Promise.all(
    [acls, addressSets, informers.clusters, forwards, namespaces, ports].map(({ synced }) => synced),
  );
  void filled.then(() => (caches.areFilled = true));

  /**
   * Waits for the caches, because an empty cache must not be mistaken for having no ACLs. Returns false while
   * the leader runs an earlier release, which has no ACLs, so that the caches never fill.
   */
  async function arePoliciesServed(signal: AbortSignal): Promise<boolean> {
    try {
      await clusterApi.list(networkForwards, { resourceVersion: '0' }, signal);
    } catch (error) {
      if (isApiError(error, 'NotFound')) return false;
      throw error;
    }
    await raceWithAbort(filled, signal);
    return true;
  }

  const planFor =
    (known: Network): PlanPolicies =>
    (nics) =>
      planPolicies(
        networks.get(known.metadata.name) ?? known,
        // Uses the current labels, because a slow start passes stale ones.
        nics.map((nic) => {
          const instance = instances.get(formatKey({ namespace: nic.namespace, name: nic.instance }));
          return instance === undefined ? nic : { ...nic, labels: instance.metadata.labels ?? {} };
        }),
        {
          memberName,
          hasGates: hasFeature(informers.clusters.get(clusterName)?.status, 'aclGates'),
          acls: acls.list(),
          forwards: forwards.list(),
          ports: ports.list(),
          getAddressSet: (namespace, name) => addressSets.get(formatKey({ namespace, name })),
          getNamespaceLabels: (name) => namespaces.get(name)?.metadata.labels,
        },
      );

  /** Records an Event on one instance per group, for problems that no single ACL shows, such as too many rules in total. */
  function reportProblems(nics: readonly LocalNic[], policies: NetworkPolicies | undefined) {
    for (const {
      nics: ids,
      problems: [problem],
    } of policies?.acls.groups ?? []) {
      const nic = problem === undefined ? undefined : nics.find(({ id }) => id === ids[0]);
      const instance = nic && instances.get(formatKey({ namespace: nic.namespace, name: nic.instance }));
      if (instance !== undefined) events.record(instance, 'Warning', 'FailedClosed', problem ?? '');
    }
    return policies;
  }

  return async (network, signal, plugged) => {
    const driver = drivers[network.spec.type];
    if (driver?.putPolicies === undefined) return;
    if (!caches.areFilled && !(await arePoliciesServed(signal))) return;
    try {
      await driver.putPolicies(
        buildNetworkSpec(network, memberName),
        (nics) => reportProblems(nics, planFor(network)(nics)),
        signal,
      );
    } catch (error) {
      // Guarded NICs then fail closed, and the network's other NICs keep working.
      const sources = { acls: acls.list(), networkAcls: network.spec.acls ?? [] };
      if (!isHostError(error, 'NotSupported') || (plugged && mayNicHaveAclRules(plugged, sources)))
        throw error;
      events.record(network, 'Warning', 'Failed', describeError(error));
    }
  };
}
