import type { ConditionText } from '../../api/conditions.ts';
import type { Instance, InstanceDevice } from '../../api/generated/instance.ts';
import { findFreshUntilMs, describeUncopiedVolume } from '../../api/healing/standby.ts';
import type { EvacuationMode } from '../../api/placement/evacuation.ts';
import { isHandedOver } from '../../api/placement/move.ts';

export interface HealableFacts {
  readonly isHealingOn: boolean;
  /** The instance's devices, including those of its profiles. */
  readonly devices: ReadonlyMap<string, InstanceDevice>;
  /** The evacuation mode, with profiles applied. */
  readonly evacuation: EvacuationMode;
  readonly hasImage: boolean;
  readonly hasSnapshots: boolean;
  /** Whether the pool of its root disk is shared. */
  readonly isPoolShared: boolean;
  /** The volumes that can follow the instance: shared ones, and those in its standby copy. */
  readonly freeVolumes: readonly string[];
  /** The instance's standby copy predates a restore or rebuild. */
  readonly isCopySuperseded?: boolean;
  /** When the instance's member went offline, or the current time if it is online. */
  readonly lastHeardMs: number;
}

export function wantsHealing({ spec: { healing = 'auto', standby }, status }: Instance): boolean {
  return healing === 'auto'
    ? standby !== undefined || status?.sharedPool !== undefined
    : healing === 'recreate';
}

/** The condition `Healable`; undefined for an instance that does not ask for healing. */
export function evaluateHealable(instance: Instance, facts: HealableFacts): ConditionText | undefined {
  if (!wantsHealing(instance)) return undefined;
  return findObstacle(instance, facts) ?? evaluateDisk(instance, facts);
}

function findObstacle(
  { spec, status }: Instance,
  { isHealingOn, devices, evacuation, freeVolumes }: HealableFacts,
): ConditionText | undefined {
  if (!isHealingOn) return no('HealingOff', 'healingThresholdSeconds of the Cluster is 0');
  if (evacuation.endsWith('stop'))
    return no('StaysOnMember', `its evacuation mode is ${evacuation}, which keeps it on its member`);
  if (status?.renamedTo !== undefined)
    return no('Renaming', 'its disk is being handed over to another instance');
  // If the instance were healed without a disk, it would take over the disk of whichever instance has its former name by then.
  if (spec.renamedFrom !== undefined)
    return no('Renaming', 'after the rename, remove spec.renamedFrom to allow healing');
  const [local] = [...devices].find(([, device]) => !isPortable(device, freeVolumes)) ?? [];
  return local === undefined ? undefined : no('LocalDevice', `device ${local} exists only on its member`);
}

function evaluateDisk(instance: Instance, facts: HealableFacts): ConditionText {
  const { spec, status = {} } = instance;
  if (status.sharedPool !== undefined)
    return yes('SharedDisk', 'starts elsewhere with its disk when its member fails');
  if (facts.isPoolShared && status.imageDigest === undefined)
    return no('NoDisk', 'its disk has not been created yet');
  if (spec.standby !== undefined) return evaluateStandby(instance, facts);
  // A recreated root disk would have the same name as the spare copy that a move has left, and that another member is
  // about to delete.
  if (facts.isPoolShared && status.spareDisk !== undefined)
    return no('SpareDisk', `a move has a copy of its disk in pool ${status.spareDisk.pool}`);
  if (spec.from !== undefined)
    return no('NoImage', 'it was created as a copy, so it cannot be recreated from an image');
  if (spec.image === undefined) return no('NoImage', 'it was created without an image');
  if (!facts.hasImage) return no('NoImage', `image ${spec.image} no longer exists`);
  if (facts.hasSnapshots)
    return no('HasSnapshots', 'its snapshots would be lost with its disk: delete them to allow healing');
  return yes('Recreatable', 'is recreated elsewhere when its member fails');
}

function evaluateStandby(
  instance: Instance,
  { isCopySuperseded = false, lastHeardMs }: HealableFacts,
): ConditionText {
  const untilMs = findFreshUntilMs(instance);
  if (untilMs !== undefined && lastHeardMs <= untilMs && !isCopySuperseded) {
    const gap = describeUncopiedVolume(instance.status?.standby?.copy);
    return yes(
      'HasStandby',
      `starts from its standby copy when its member fails${gap ? `, but ${gap}` : ''}`,
    );
  }
  if (isHandedOver(instance.status?.move))
    return yes('Moving', 'returns to the source of its move when its member fails');
  if (isCopySuperseded) return no('StandbySuperseded', 'its copy is from before a restore or a rebuild');
  return untilMs === undefined
    ? no('NoStandby', 'no other member has a copy of its disk yet')
    : no('StandbyTooOld', 'its copy is older than standby.maxAgeSeconds allows');
}

function isPortable({ type, disk }: InstanceDevice, freeVolumes: readonly string[]): boolean {
  if (disk !== undefined)
    return disk.path === '/' || disk.source === 'tmpfs:' || freeVolumes.includes(disk.volume ?? '');
  return type === 'nic' || type === 'proxy' || type === 'tpm';
}

function yes(reason: string, message: string): ConditionText {
  return { status: 'True', reason, message };
}

function no(reason: string, message: string): ConditionText {
  return { status: 'False', reason, message };
}
