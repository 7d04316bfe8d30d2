import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { isOvn, type OvnSigner } from '../../api/network/ovn.ts';
import { findUnschedulableReason } from '../../reconcilers/member/availability.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { debouncedKeys, mergeKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import type { ControllerInformers } from '../informers.ts';
import { createAuthorityReader } from './authority.ts';
import { reconcileDatabaseMembersAndCerts } from './reconcile-deployment.ts';
import { reconcileNetworks } from './reconcile-networks.ts';
import type { OvnControllerContext } from './ovn-controller-context.ts';
import { liveMoveTargetOf } from './read-inputs.ts';
import { pickEffectiveForwardFields } from '../../api/policy/draining.ts';

export interface OvnControllerDeps {
  readonly clusterApi: ClusterApi;
  readonly clusterId: string;
  readonly ovnSigner: OvnSigner;
}

const quietMs = 50;
const both = ['deployment', 'networks'];

/** Uses two queue keys, so that an unresponsive database does not block the reconcile that would repair it. */
export function createOvnController(
  informers: ControllerInformers,
  { clusterApi, clusterId, ovnSigner }: OvnControllerDeps,
  tools: ControllerTools,
): Controller {
  const { clock } = tools;
  const term: OvnControllerContext = {
    ...tools,
    clusterApi,
    clusterId,
    informers,
    readAuthority: createAuthorityReader(clusterApi, ovnSigner, clock),
    connectedAtMs: new Map(),
    answeredAtMs: clock.monotonicMs(),
    hasRows: true,
  };
  const isInUse = (): boolean => informers.clusters.get(clusterName)?.status?.ovn !== undefined;
  const on = <T extends KubernetesObject>(
    informer: Informer<T>,
    keys: readonly string[],
    what: (object: T) => unknown,
  ): KeyStream => {
    const matters = (change: InformerChange<T>): boolean =>
      (isInUse() || informer === (informers.networks as unknown)) && createChangePredicate(what)(change);
    return debouncedKeys(informer, matters, () => keys, { quietMs, clock });
  };
  const keys = mergeKeys(
    on(informers.clusters, both, ({ spec, status }) => [spec?.ovn, status?.ovn]),
    on(informers.networks, both, ({ metadata, status }) => [
      metadata.uid,
      metadata.generation,
      status?.ipv4Address,
      status?.ipv6Address,
    ]),
    on(informers.members, both, (member) => [
      member.spec.roles,
      member.status?.ovn,
      findUnschedulableReason(member),
    ]),
    on(informers.networkPorts, ['networks'], ({ metadata, spec, status }) => [metadata.labels, spec, status]),
    on(informers.acls, ['networks'], ({ spec }) => spec),
    on(informers.addressSets, ['networks'], ({ spec }) => spec),
    on(informers.forwards, ['networks'], pickEffectiveForwardFields),
    on(informers.namespaces, ['networks'], ({ metadata }) => metadata.labels),
    on(informers.instances, ['networks'], liveMoveTargetOf),
  );
  return createKeyedController(tools, {
    name: 'ovn',
    workers: 2,
    deadlineMs: 120_000,
    keys,
    initialKeys: both,
    async handle(key, signal) {
      const cluster = informers.clusters.get(clusterName);
      if (cluster === undefined || !(isInUse() || informers.networks.list().some(isOvn))) return undefined;
      return (key === 'deployment' ? reconcileDatabaseMembersAndCerts : reconcileNetworks)(
        term,
        cluster,
        signal,
      );
    },
  });
}
