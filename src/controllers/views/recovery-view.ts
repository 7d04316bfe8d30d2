import { hasFeature } from '../../api/cluster/features.ts';
import { isKeptExpired } from '../../api/declared/expired.ts';
import { healingSettings } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { findOutageStartTime } from '../../api/healing/outage.ts';
import { isVolumeInStandbySync } from '../../api/healing/standby.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { clusterName } from '../../api/names.ts';
import { evacuationMode } from '../../api/placement/evacuation.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import { wantsHealing } from '../../reconcilers/healing/healable.ts';
import {
  planRecovery,
  type Recovery,
  type RecoveryFacts,
  type RecoveryQuestion,
} from '../../reconcilers/recovery/plan-recovery.ts';
import type { ClusterView } from './cluster-view.ts';
import { findSharedPool, listSharedVolumes } from './shared-storage.ts';

/** Runs `planRecovery` on the controllers' caches. */
export function askRecovery(
  clusterView: ClusterView,
  instance: Instance,
  nowMs: number,
  question?: RecoveryQuestion,
): Recovery {
  // Most instances have nothing to be brought back from, and the facts of thousands are expensive.
  const hasBackups = question?.backups?.has(instance.metadata.namespace ?? '') === true;
  if (!wantsHealing(instance) && instance.spec.standby === undefined && !hasBackups)
    return { healable: undefined, backup: question?.backups && {} };
  return planRecovery(instance, gatherFacts(clusterView, instance, nowMs), question);
}

export function checksStandbys({ informers }: ClusterView): boolean {
  return hasFeature(informers.clusters.get(clusterName)?.status, 'standbyChecks');
}

function gatherFacts(clusterView: ClusterView, instance: Instance, nowMs: number): RecoveryFacts {
  const { informers, indexes, references } = clusterView;
  const { clusters, images, members, profiles } = informers;
  const devices = references.devicesOf(instance);
  const member = members.get(instance.status?.member ?? '');
  const outage = member && findOutageStartTime(member);
  const isFree = (volume: StorageVolume): boolean =>
    poolHas(findSharedPool(informers, volume.spec.pool), 'multiMount') ||
    references.countUsers(storageVolumes, keyOf(volume)) === 1;
  const attached = references
    .keysNamedBy(instance, storageVolumes)
    .toSorted()
    .flatMap((key) => informers.storageVolumes.get(key) ?? []);
  const volumes = attached.filter(({ status }) => status?.path !== undefined);
  const copy = instance.spec.standby && instance.status?.standby?.copy;
  const copied = attached.filter((volume) => isVolumeInStandbySync(copy, volume));
  return {
    devices,
    volumes,
    localVolumes: attached.filter(
      (one) =>
        copied.includes(one) ||
        (volumes.includes(one) && findSharedPool(informers, one.spec.pool) === undefined),
    ),
    isHealingOn: healingSettings(clusters.get(clusterName)).thresholdMs > 0,
    checksStandbys: checksStandbys(clusterView),
    evacuation: evacuationMode(instance, (profile) => profiles.get(keyInNamespaceOf(instance, profile))),
    hasImage: images.get(keyInNamespaceOf(instance, instance.spec.image ?? '')) !== undefined,
    hasSnapshots: indexes.snapshotsBySource
      .of(keyOf(instance))
      .some((one) => one.spec.of.kind === 'Instance' && !isKeptExpired(one)),
    isPoolShared: findSharedPool(informers, findRootDisk(devices)?.pool) !== undefined,
    freeVolumes: [...listSharedVolumes(informers, instance, devices), ...copied]
      .filter(isFree)
      .map(({ metadata }) => metadata.name),
    getMember: (name) => members.get(name),
    getPool: (name) => informers.storagePools.get(name),
    lastHeardMs: outage === undefined ? nowMs : Date.parse(outage),
    nowMs,
  };
}
