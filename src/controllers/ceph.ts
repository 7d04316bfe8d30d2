import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { secrets } from '../api/builtin.ts';
import { findShutdown } from '../api/cluster/shutdown.ts';
import type { CephCluster } from '../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../api/generated/ceph-disk.ts';
import { cephClusters, cephDisks } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { systemNamespace, clusterName } from '../api/names.ts';
import { keyOf } from '../api/resource.ts';
import { cephKeysSecret, cephName, encodeCephKey, usesManagedCeph } from '../api/storage/ceph.ts';
import type { Clock } from '../base/clock.ts';
import type { CephDeps } from '../reconcilers/ceph/ceph-view.ts';
import { diskFinalizerStep, diskReadyStep } from '../reconcilers/ceph/disk.ts';
import {
  healthyConditionStep,
  readyConditionStep,
  redundantConditionStep,
} from '../reconcilers/ceph/health.ts';
import {
  teardownStep,
  createCephKeysStep,
  listDeletionBlockers,
  type TeardownDeps,
  type CephKeysDeps,
} from '../reconcilers/ceph/lifecycle.ts';
import { chooseMonitorsStep } from '../reconcilers/ceph/monitors.ts';
import { rollingRestartStep } from '../reconcilers/ceph/restarts.ts';
import { inUseStep, inUseProtectionStep } from '../reconcilers/in-use.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { listKeysWhere, periodicKeys, type KeyStream } from '../runtime/key-stream.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';
import { resetPool } from './storage-pool.ts';
import { enqueueOnMemberAvailability, enqueueOnChange } from './views/wakers.ts';

/** The polling interval that detects monitors which have been out of the quorum for too long. */
const lookEveryMs = 30_000;

export function createCephClusterController(
  informers: ControllerInformers,
  clusterApi: ClusterApi,
  tools: ControllerTools,
): Controller {
  const { cephClusters: informer, storagePools } = informers;
  const { clock } = tools;
  const view = viewCeph(informers, clock);
  const resetPools = async (signal: AbortSignal): Promise<void> => {
    for (const pool of storagePools.list().filter(usesManagedCeph)) await resetPool(clusterApi, pool, signal);
  };
  const deps = { ...view, ...listDeletionBlockers(view), ...reconcileKeys(clusterApi), resetPools };
  const running = [
    createCephKeysStep,
    chooseMonitorsStep,
    rollingRestartStep,
    inUseStep,
    redundantConditionStep,
    healthyConditionStep,
  ];
  return createController<CephCluster, CephDeps & TeardownDeps & CephKeysDeps>(
    {
      resource: cephClusters,
      informer,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [...running, readyConditionStep],
      // A CephCluster that is being deleted keeps working for its remaining users.
      deletionSteps: [teardownStep, ...running],
      depsFor: () => deps,
      alsoOn: [
        ...onMembers(informers, informer, clock),
        enqueueOnChange(informers.cephDisks, informer, clock),
        enqueueOnChange(informers.clusters, informer, clock, {
          when: ({ before, after }) => findShutdown(before)?.request !== findShutdown(after)?.request,
        }),
        enqueueOnChange(storagePools, informer, clock, { when: hasSpecChanged }),
        periodicKeys(() => informer.list().map(keyOf), lookEveryMs, clock),
      ],
    },
    tools,
  );
}

export function createCephDiskController(informers: ControllerInformers, tools: ControllerTools): Controller {
  const { cephDisks: informer } = informers;
  const { clock } = tools;
  const deps = viewCeph(informers, clock);
  return createController<CephDisk, CephDeps>(
    {
      resource: cephDisks,
      informer,
      metadataSteps: [diskFinalizerStep],
      statusSteps: [diskReadyStep],
      deletionSteps: [diskReadyStep],
      depsFor: () => deps,
      alsoOn: [
        ...onMembers(informers, informer, clock),
        enqueueOnChange(informers.cephClusters, informer, clock),
      ],
    },
    tools,
  );
}

function viewCeph(informers: ControllerInformers, clock: Clock): CephDeps {
  return {
    getCluster: () => informers.cephClusters.get(cephName),
    listDisks: () => informers.cephDisks.list(),
    listMembers: () => informers.members.list(),
    listPools: () => listKeysWhere(informers.storagePools, usesManagedCeph),
    isShuttingDown: () => findShutdown(informers.clusters.get(clusterName)) !== undefined,
    now: () => clock.now(),
  };
}

function onMembers<T extends KubernetesObject>(
  informers: ControllerInformers,
  targets: Informer<T>,
  clock: Clock,
): readonly KeyStream[] {
  return [
    enqueueOnMemberAvailability(informers, targets, clock),
    enqueueOnChange(informers.members, targets, clock, {
      when: ({ before, after }) => !isDeepStrictEqual(before?.status?.ceph, after?.status?.ceph),
    }),
  ];
}

function reconcileKeys(clusterApi: ClusterApi): CephKeysDeps {
  const metadata = { namespace: systemNamespace, name: cephKeysSecret };
  return {
    async makeKeys(signal) {
      if ((await clusterApi.get(secrets, metadata, signal)) !== undefined) return;
      const stringData = { mon: encodeCephKey(randomBytes(16)), admin: encodeCephKey(randomBytes(16)) };
      await clusterApi.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, stringData }, signal);
    },
    deleteKeys: (signal) => clusterApi.delete(secrets, metadata, {}, signal),
  };
}
