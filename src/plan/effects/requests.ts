import { isDeepStrictEqual } from 'node:util';
import { listCapturedVolumes } from '../../api/capture/with-volumes.ts';
import { evaluateUpgradeHold } from '../../api/cluster/upgrade-hold.ts';
import { isWitness } from '../../api/cluster/witness.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Operation } from '../../api/generated/operation.ts';
import {
  clusters,
  instances,
  operations,
  profiles,
  storageVolumes,
  transfers,
  members,
  snapshots,
} from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { withPoolMove } from '../../api/instance/root-device.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { restoresVolumes } from '../../api/operation.ts';
import { readBytes } from '../../api/placement/demand.ts';
import { isRenameSource } from '../../api/placement/is-renamed-from.ts';
import type { Resource } from '../../api/resource.ts';
import type { Scenario } from '../scenario.ts';
import { describeRestore } from './disk-effects.ts';
import { forecastEncryptionChange } from './encryption.ts';
import { isRunning, buildRestartEffect } from './instance-effects.ts';

/** `before` is absent for a new object. */
type Follower<T> = (scenario: Scenario, after: T, before: T | undefined) => void;

/** Records the effects of objects and fields that ask for one action: Operations, Transfers, renames and the like. */
export function forecastActionRequests(scenario: Scenario): void {
  const follow = <T extends KubernetesObject>(resource: Resource<T>, follower: Follower<T>): void => {
    for (const { before, after } of scenario.listTransitions(resource))
      if (after !== undefined) follower(scenario, after, before);
  };
  follow(operations, followOperation);
  follow(transfers, followTransfer);
  follow(storageVolumes, followVolume);
  follow(instances, followRename);
  follow(clusters, followUpgrade);
  follow(clusters, followUpgradeHold);
  follow(clusters, followShutdown);
  follow(members, followWitnessRole);
  follow(clusters, forecastEncryptionChange);
}

function followShutdown(scenario: Scenario, after: Cluster, before: Cluster | undefined): void {
  const { request } = after.spec?.shutdown ?? {};
  if ([undefined, before?.spec?.shutdown?.request, before?.status?.shutdown?.request].includes(request))
    return;
  scenario.note(after, { type: 'Stop', message: 'a shutdown stops all instances of the cluster' });
}

function followWitnessRole(scenario: Scenario, after: Member, before: Member | undefined): void {
  if (before === undefined || isWitness(before) === isWitness(after)) return;
  const message = isWitness(after)
    ? 'as a witness, it deletes its empty pools, its networks and its copies of images'
    : 'it creates its pools and networks, and accepts instances';
  scenario.note(after, { type: 'Change', message });
}

function followUpgrade(scenario: Scenario, after: Cluster, before: Cluster | undefined): void {
  const { upgrade } = after.spec ?? {};
  if (upgrade === undefined || isDeepStrictEqual(before?.spec?.upgrade, upgrade)) return;
  const message = 'an upgrade evacuates each member in turn, which moves or restarts its instances';
  scenario.note(after, { type: 'Restart', message });
}

function followUpgradeHold(scenario: Scenario, after: Cluster, before: Cluster | undefined): void {
  const held = before?.status?.upgradeHold;
  const wanted = after.spec?.upgradeHold;
  if (held === undefined || isDeepStrictEqual(before?.spec?.upgradeHold, wanted)) return;
  const { message: end } = evaluateUpgradeHold(after, scenario.viewAfter().list(members), held.level);
  const isEnding =
    held.blockers === undefined && (wanted?.hours === 0 || wanted?.finish?.level === held.level);
  const message = `${isEnding ? `the feature level rises to ${held.level}` : end}; after that, the previous release can no longer be installed`;
  scenario.note(after, { type: 'Change', message });
}

function findTarget(scenario: Scenario, { metadata, spec: { of } }: Operation | Transfer) {
  const place = { ...metadata, name: of.name };
  const instance = of.kind === storageVolumes.kind ? undefined : scenario.viewAfter().get(instances, place);
  const volume =
    of.kind === storageVolumes.kind ? scenario.viewAfter().get(storageVolumes, place) : undefined;
  return { instance, target: instance ?? volume };
}

function followOperation(scenario: Scenario, operation: Operation, before: Operation | undefined): void {
  if (before !== undefined) return;
  const { action, diskID, pool, snapshot = '', to } = operation.spec;
  const { instance, target } = findTarget(scenario, operation);
  if (target === undefined) return;
  if (instance === undefined) {
    if (action === 'Restore') scenario.noteErasure(target, describeRestore(snapshot).message, operation);
    return;
  }
  const view = scenario.viewAfter();
  const whole = restoresVolumes(operation.spec)
    ? view.get(snapshots, { ...operation.metadata, name: snapshot })
    : undefined;
  for (const part of listCapturedVolumes(whole)) {
    const volume = view.get(storageVolumes, { ...operation.metadata, name: part.name });
    if (volume !== undefined) scenario.noteErasure(volume, describeRestore(part.snapshot).message, operation);
  }
  // Simulates the request that the controller hands to the member. `forecastHostAgentActions` finds its effects.
  const { name, uid = '' } = operation.metadata;
  if (action === 'Rebuild' || action === 'Restore')
    scenario.put(instances, {
      ...instance,
      status: { ...instance.status, operation: { name, uid, action, diskID, snapshot } },
    });
  if (action === 'Rename') noteRename(scenario, instance, to?.name ?? '', operation);
  if (pool !== undefined) {
    const getProfile = (profile: string) => view.get(profiles, { ...instance.metadata, name: profile });
    scenario.put(instances, withPoolMove(instance, getProfile, pool));
  }
  if (action === 'ForceStop')
    scenario.put(instances, { ...instance, spec: { ...instance.spec, running: false } });
  if (action === 'Restart' && isRunning(instance))
    scenario.note(instance, buildRestartEffect('the Operation'), operation);
}

function followTransfer(scenario: Scenario, transfer: Transfer, before: Transfer | undefined): void {
  if (isDeepStrictEqual(before?.spec, transfer.spec)) return;
  const { mode, from, live, withoutSnapshots } = transfer.spec;
  if (mode === 'Refresh')
    scenario.note(transfer, { type: 'Erase', message: 'the disks of an existing copy are overwritten' });
  const { instance, target } = findTarget(scenario, transfer);
  if (mode !== 'Move' || from !== undefined || target === undefined) return;
  const { to = transfer.spec.targetNamespace ?? '' } = transfer.spec;
  scenario.note(target, { type: 'Move', to, message: `transferred to ${to}` }, transfer);
  if (instance !== undefined && isRunning(instance) && live !== true)
    scenario.note(instance, buildRestartEffect('the transfer'), transfer);
  if (withoutSnapshots === true)
    scenario.note(target, { type: 'Erase', message: 'the snapshots are erased' }, transfer);
}

function followVolume(scenario: Scenario, after: StorageVolume, before: StorageVolume | undefined): void {
  if (before === undefined) return;
  const [was = Infinity, is = Infinity] = [before, after].map(
    ({ spec }) => readBytes(spec.size) || undefined,
  );
  if (is < was && before.status?.path !== undefined)
    scenario.note(after, {
      type: 'AtRisk',
      message: `it cannot be written to if its files exceed ${after.spec.size ?? ''}`,
    });
  const from = after.status?.member;
  const to = after.spec.member;
  if (from === undefined || to === undefined || to === from || to === before.spec.member) return;
  const message = `it moves from ${from} to ${to} once no instance uses it`;
  scenario.note(after, { type: 'Move', from, to, message });
}

function followRename(scenario: Scenario, successor: Instance, before: Instance | undefined): void {
  const name = successor.spec.renamedFrom;
  if (before !== undefined || name === undefined) return;
  const former = scenario.viewAfter().get(instances, { ...successor.metadata, name });
  if (former === undefined || !isRenameSource(successor, former)) return;
  noteRename(scenario, former, successor.metadata.name, successor);
}

function noteRename(scenario: Scenario, former: Instance, name: string, cause: KubernetesObject): void {
  scenario.note(former, { type: 'Delete', message: `renamed to ${name}, which takes over its disk` }, cause);
  if (isRunning(former)) scenario.note(former, buildRestartEffect('the rename'), cause);
}
