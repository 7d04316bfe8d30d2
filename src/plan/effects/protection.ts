// Finds the writes that weaken the protection of another object: its healing, standby copy, backups or replication.
import { isDeepStrictEqual } from 'node:util';
import {
  listCapturedVolumes,
  isCapturedVolumeSnapshot,
  type CapturedVolume,
  isWritable,
} from '../../api/capture/with-volumes.ts';
import { describeLockPeriod } from '../../api/cluster/backup.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  backupSchedules,
  clusterLinks,
  clusters,
  images,
  instances,
  operations,
  profiles,
  replicators,
  snapshots,
  storagePools,
  storageVolumes,
  transfers,
} from '../../api/generated/resources.ts';
import { healableCondition } from '../../api/healing/run-lease.ts';
import { isVolumeInStandbySync, standbyFreshCondition } from '../../api/healing/standby.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { type Resource, keyInNamespaceOf, keyOf, type ObjectName } from '../../api/resource.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { storedBytesInclude } from '../../apiserver/builtin-controllers/ownership-index.ts';
import { prefixOf } from '../../apiserver/registry/storage-key.ts';
import { listItemsToBackUp } from '../../backup/list-items-to-back-up.ts';
import type { Clock } from '../../base/clock.ts';
import { listVolumesCopiedOnMove, listLocalVolumes } from '../../controllers/views/carried-volumes.ts';
import { gatherHealingInputs } from '../../controllers/views/failure-view.ts';
import type { ClusterView } from '../../controllers/views/cluster-view.ts';
import { uidOf } from '../../hostagent/shared/agent-tools.ts';
import { predictCopy } from '../../operations/plan-copy.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { wantsHealing } from '../../reconcilers/healing/healable.ts';
import { volumesOf } from '../../reconcilers/instance/devices.ts';
import { mapVolumesToWriters } from '../../reconcilers/replicator/volume-writers.ts';
import type { Scenario } from '../scenario.ts';
import { expandProfilesInView } from './host-instance-view.ts';

export function forecastProtectionLoss(scenario: Scenario): void {
  followCopies(scenario);
  followBackups(scenario);
  followLocks(scenario);
  followReplication(scenario);
  followWriters(scenario);
  followVolumeParts(scenario);
}

/** Rules out the common writes, because `forecastHealingChanges` needs the controllers' view of the whole cluster. */
export function mayWeakenHealing(scenario: Scenario): boolean {
  const view = scenario.viewAfter();
  const listVolumes = (one: Instance | undefined) =>
    one ? volumesOf(expandProfilesInView(view, one).devices) : [];
  const isRelevant =
    scenario
      .listTransitions(instances)
      .some(({ before, after }) => listVolumes(after).some((name) => !listVolumes(before).includes(name))) ||
    [...scenario.listTransitions(profiles), ...scenario.listTransitions(clusters)].some(
      ({ before, after }) => !isDeepStrictEqual(before?.spec, after?.spec),
    ) ||
    scenario.listTransitions(images).some(({ after }) => after === undefined) ||
    scenario
      .listCreated(snapshots)
      .some(
        ({ metadata, spec }) =>
          view.get(instances, { ...metadata, name: spec.of.name })?.spec.healing === 'recreate',
      );
  return (
    isRelevant &&
    scenario.store
      .range(prefixOf(instances))
      .entries.some((entry) => storedBytesInclude(entry, `"${healableCondition}"`))
  );
}

/** Compares each instance's status with what the controllers would find after the writes. */
export function forecastHealingChanges(scenario: Scenario, clusterView: ClusterView, clock: Clock): void {
  const failure = gatherHealingInputs(clusterView, clock);
  const renamed = new Set(
    scenario.listCreated(instances).map((one) => keyInNamespaceOf(one, one.spec.renamedFrom ?? '')),
  );
  for (const instance of clusterView.informers.instances.list().filter(wantsHealing)) {
    if (scenario.isWritten(instances, instance.metadata) || renamed.has(keyOf(instance))) continue;
    const { copy, next = copy } = instance.status?.standby ?? {};
    const carried = listVolumesCopiedOnMove(instance, clusterView).map(keyOf);
    const shared = listLocalVolumes(instance, clusterView).find(
      (one) => isVolumeInStandbySync(next, one) && !carried.includes(keyOf(one)),
    );
    const healable = isTrue(instance.status, healableCondition)
      ? failure.planRecovery(instance).healable
      : undefined;
    if (
      shared !== undefined &&
      findCondition(instance.status, standbyFreshCondition)?.reason !== 'Incomplete'
    )
      noteRisk(scenario, instance, describeSharing(instance, shared.metadata.name));
    else if (healable?.status === 'False')
      noteRisk(scenario, instance, `it can no longer be healed: ${healable.message}`);
  }
}

function noteRisk(scenario: Scenario, object: KubernetesObject, message: string): void {
  scenario.note(object, { type: 'AtRisk', message });
}

function describeSharing({ spec }: Instance, volume: string): string {
  const loss = spec.standby === undefined ? '' : 'gets no more standby copies, and ';
  return `it ${loss}cannot be healed while another instance uses its volume ${volume}`;
}

/** A copy without volumes of its own attaches those of the original. */
function followCopies(scenario: Scenario): void {
  const view = scenario.viewAfter();
  for (const operation of scenario.listCreated(operations)) {
    const { metadata, spec } = operation;
    if (spec.action !== 'Copy' || spec.of.kind !== instances.kind || spec.withVolumes === true) continue;
    const original = view.get(instances, { ...metadata, name: spec.of.name });
    if (original === undefined || !wantsHealing(original)) continue;
    const attached = volumesOf(expandProfilesInView(view, predictCopy(operation, original)).devices);
    const shared = volumesOf(expandProfilesInView(view, original).devices).find((name) => {
      const pool = view.get(storageVolumes, { ...metadata, name })?.spec.pool ?? '';
      return attached.includes(name) && !poolHas(view.get(storagePools, { name: pool }), 'multiMount');
    });
    if (shared !== undefined) noteRisk(scenario, original, describeSharing(original, shared));
  }
}

function followBackups(scenario: Scenario): void {
  const isChanged = scenario.listTransitions(backupSchedules).some(({ before }) => before !== undefined);
  if (!isChanged) return;
  const view = scenario.viewAfter();
  const objects = {
    instances: listLasting(view, instances),
    volumes: listLasting(view, storageVolumes),
    profiles: view.list(profiles),
    images: [],
  };
  const listCovered = (schedules: StoreView): ReadonlySet<string> =>
    new Set(
      listLasting(schedules, backupSchedules)
        .filter(({ spec }) => spec.schedule !== undefined && spec.suspend !== true)
        .flatMap(({ spec }) => listItemsToBackUp(objects, spec).map(({ uid }) => uid)),
    );
  const before = listCovered(scenario.before);
  const after = listCovered(view);
  for (const one of [...objects.instances, ...objects.volumes])
    if (before.has(uidOf(one)) && !after.has(uidOf(one)))
      noteRisk(scenario, one, 'no schedule backs it up any more');
}

/** A longer period cannot be undone, and a shorter one weakens the next backups. */
function followLocks(scenario: Scenario): void {
  for (const { before, after } of scenario.listTransitions(backupSchedules)) {
    const former = before?.spec.lockDays ?? 0;
    const days = after?.spec.lockDays ?? 0;
    const schedule = after ?? before;
    if (schedule === undefined || days === former) continue;
    const weaker = days === 0 ? 'its locks are no longer extended' : `lockDays drops to ${days}`;
    noteRisk(
      scenario,
      schedule,
      days > former ? describeLockPeriod(days) : `${weaker}; an existing lock cannot be shortened`,
    );
  }
}

function followReplication(scenario: Scenario): void {
  if (scenario.listTransitions(replicators).length + scenario.listTransitions(clusterLinks).length === 0)
    return;
  const listCovered = (view: StoreView): ReadonlySet<string | undefined> => {
    const links = listLasting(view, clusterLinks).map(({ metadata }) => metadata.name);
    return new Set(
      listLasting(view, replicators)
        .filter(({ spec }) => spec.schedule !== undefined && links.includes(spec.cluster))
        .map(({ metadata }) => metadata.namespace),
    );
  };
  const view = scenario.viewAfter();
  const covered = listCovered(view);
  for (const namespace of [...listCovered(scenario.before)].filter((one) => !covered.has(one)))
    for (const one of listLasting(view, instances, namespace))
      noteRisk(scenario, one, 'no schedule replicates it any more');
}

/** A Replicator keeps a whole replica rather than copy an instance apart from its volume. */
function followWriters(scenario: Scenario): void {
  const changed = [...scenario.listTransitions(instances), ...scenario.listTransitions(profiles)];
  for (const namespace of new Set(changed.flatMap(({ after }) => after?.metadata.namespace ?? []))) {
    if (scenario.before.list(replicators, namespace).length === 0) continue;
    const read = (view: StoreView) =>
      mapVolumesToWriters({
        instances: listLasting(view, instances, namespace),
        getProfile: (name) => view.get(profiles, { namespace, name }),
      });
    const view = scenario.viewAfter();
    const before = read(scenario.before);
    for (const [volume, writers] of read(view)) {
      const [name = '', ...others] = before.get(volume) ?? [];
      const isContested = others.length === 0 && writers.length > 1 && writers.includes(name);
      const instance = isContested ? view.get(instances, { namespace, name }) : undefined;
      if (instance !== undefined && isWritable(view.get(storageVolumes, { namespace, name: volume })))
        noteRisk(
          scenario,
          instance,
          `it cannot be replicated whole while another instance writes to its volume ${volume}`,
        );
    }
  }
}

function followVolumeParts(scenario: Scenario): void {
  const noteLoss = ({ name, namespace }: ObjectName, field: keyof CapturedVolume): void => {
    for (const whole of listLasting(scenario.viewAfter(), snapshots, namespace)) {
      const part = listCapturedVolumes(whole).find((one) => one[field] === name);
      if (part !== undefined)
        noteRisk(scenario, whole, `it can no longer be restored with volume ${part.name}`);
    }
  };
  for (const { before, after } of scenario.listTransitions(snapshots))
    if (before !== undefined && after === undefined && isCapturedVolumeSnapshot(before))
      noteLoss(before.metadata, 'snapshot');
  for (const { before, after } of scenario.listTransitions(storageVolumes))
    if (before !== undefined && after === undefined) noteLoss(before.metadata, 'name');
  // A volume is renamed by such a Transfer, too.
  for (const { metadata, spec } of scenario.listCreated(transfers))
    if (spec.of.kind === storageVolumes.kind && spec.mode === 'Move' && spec.from === undefined)
      noteLoss({ ...metadata, name: spec.of.name }, 'name');
}

function listLasting<T extends KubernetesObject>(
  view: StoreView,
  resource: Resource<T>,
  namespace?: string,
): readonly T[] {
  return view.list(resource, namespace).filter(({ metadata }) => !isDeleting(metadata));
}
