import { setCondition } from '../../api/conditions.ts';
import { healingSettings } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterName } from '../../api/names.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { cephName, findCephAvailabilityLoss, usesManagedCeph } from '../../api/storage/ceph.ts';
import type { Clock } from '../../base/clock.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import type { FailureDeps } from '../../reconcilers/healing/predict-failure.ts';
import type { Workload } from '../../reconcilers/healing/survival.ts';
import { poolsOf } from '../../reconcilers/instance/devices.ts';
import { plannedVolumeReservations } from './carried-volumes.ts';
import { createBootOrderLookups } from './maintenance-view.ts';
import { listSharedVolumes } from './shared-storage.ts';
import type { ClusterView } from './cluster-view.ts';
import { askRecovery } from './recovery-view.ts';

/** The inputs for healing, and for predicting it. */
export function gatherHealingInputs(clusterView: ClusterView, clock: Clock): FailureDeps {
  const { findPlace, indexes, informers, ledger, references } = clusterView;
  const { cephClusters, cephDisks, clusters, images, instances, members, storagePools } = informers;
  const usesCeph = (instance: Instance): boolean => {
    const devices = references.devicesOf(instance);
    const ofVolumes = listSharedVolumes(informers, instance, devices).map(({ spec }) => spec.pool);
    return [...poolsOf(devices), ...ofVolumes]
      .flatMap((name) => storagePools.get(name) ?? [])
      .some(usesManagedCeph);
  };
  return {
    ...createBootOrderLookups(clusterView),
    findPlace,
    listMembers: () => members.list(),
    instancesOn: (member) => ledger.keysOn(member).flatMap((key) => instances.get(key) ?? []),
    planRecovery: (instance, question) => askRecovery(clusterView, instance, clock.now(), question),
    requiresFencing: () => healingSettings(clusters.get(clusterName)).requireFencing,
    fenceDevicesOf: indexes.fenceDevicesByMember.of,
    imageOf: (instance) => images.get(keyInNamespaceOf(instance, instance.spec.image ?? '')),
    findStorageLoss(away) {
      const message = findCephAvailabilityLoss(away, cephClusters.get(cephName), cephDisks.list());
      return message === undefined ? undefined : { message, affects: usesCeph };
    },
    supposeLost(lost, ask) {
      using undo = new DisposableStack();
      for (const name of lost) {
        const real = ledger.getHost(name)?.member;
        ledger.putMember(name, real && asOffline(real, clock.now()));
        undo.defer(() => ledger.putMember(name, real));
      }
      return ledger.reassigning((reassign) =>
        ask((instance, member) =>
          reassign(
            keyOf(instance),
            member,
            plannedVolumeReservations([[keyOf(instance), member]], clusterView),
          ),
        ),
      );
    },
  };
}

export function listWorkloads({ indexes, informers }: ClusterView): readonly Workload[] {
  const isLasting = ({ metadata }: Workload['object']): boolean => !isDeleting(metadata);
  const declares = (one: Workload['object']): boolean => one.spec.mustSurvive !== undefined && isLasting(one);
  return [
    ...informers.instances
      .list()
      .filter(declares)
      .map((object) => ({ object, instances: [object] })),
    ...informers.instanceSets
      .list()
      .filter(declares)
      .map((object) => ({
        object,
        instances: indexes.instancesBySet.of(keyOf(object)).filter(isLasting),
      })),
  ];
}

function asOffline(member: Member, nowMs: number): Member {
  const status = structuredClone(member.status ?? {});
  setCondition(status, { type: 'Online', status: 'False', reason: 'Supposed', message: '' }, nowMs);
  return { ...member, status: { ...status, state: 'Offline' } };
}
