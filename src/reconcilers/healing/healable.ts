import type { ConditionText } from '../../api/conditions.ts';
import type { Instance, InstanceDevice } from '../../api/generated/instance.ts';
import { describeUncopiedVolume } from '../../api/healing/standby.ts';
import type { EvacuationMode } from '../../api/placement/evacuation.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import type { StandbyVerdict } from '../recovery/evaluate-standby-copy.ts';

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
}

const noStandby = no('NoStandby', 'no other member has a copy of its disks');

export function wantsHealing({ spec: { healing = 'auto', standby }, status }: Instance): boolean {
  return healing === 'auto'
    ? standby !== undefined || status?.sharedPool !== undefined
    : healing === 'recreate';
}

/** The condition `Healable`; undefined for an instance that does not ask for healing. */
export function evaluateHealable(
  instance: Instance,
  facts: HealableFacts,
  standby: StandbyVerdict | undefined,
): ConditionText | undefined {
  if (!wantsHealing(instance)) return undefined;
  return findObstacle(instance, facts, standby) ?? evaluateDisk(instance, facts, standby);
}

/** A lease cannot be granted once the member is offline, so an instance keeps it while its copy is only unconfirmed. */
export function needsRunLease(healable: ConditionText | undefined): boolean {
  return healable !== undefined && healable.status !== 'False';
}

function findObstacle(
  { spec, status }: Instance,
  { isHealingOn, devices, evacuation, freeVolumes }: HealableFacts,
  standby: StandbyVerdict | undefined,
): ConditionText | undefined {
  if (!isHealingOn) return no('HealingOff', 'healingThresholdSeconds of the Cluster is 0');
  if (evacuation.endsWith('stop'))
    return no('StaysOnMember', `its evacuation mode is ${evacuation}, which keeps it on its member`);
  if (status?.renamedTo !== undefined)
    return no('Renaming', 'its disk is being handed over to another instance');
  // If the instance were healed without a disk, it would take over the disk of whichever instance has its former name by then.
  if (spec.renamedFrom !== undefined)
    return no('Renaming', 'after the rename, remove spec.renamedFrom to allow healing');
  const local = [...devices].filter(([, device]) => !isPortable(device, freeVolumes));
  if (local[0] === undefined) return undefined;
  const awaitsCopy =
    standby?.reason === 'NoCopy' && local.every(([, { disk }]) => disk?.volume !== undefined);
  return awaitsCopy ? noStandby : no('LocalDevice', `device ${local[0][0]} exists only on its member`);
}

function evaluateDisk(
  instance: Instance,
  facts: HealableFacts,
  standby: StandbyVerdict | undefined,
): ConditionText {
  const { spec, status = {} } = instance;
  if (status.sharedPool !== undefined && isDiskMissing(instance))
    return no('NoDisk', `its disk is missing from pool ${status.sharedPool}`);
  if (status.sharedPool !== undefined)
    return yes('SharedDisk', 'starts elsewhere with its disk when its member fails');
  if (facts.isPoolShared && status.imageDigest === undefined)
    return no('NoDisk', 'its disk has not been created yet');
  if (standby !== undefined) return evaluateStandby(instance, standby);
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

function evaluateStandby({ status }: Instance, verdict: StandbyVerdict): ConditionText {
  if (verdict.reason === 'Fresh') {
    const gap = describeUncopiedVolume(status?.standby?.copy);
    return yes(
      'HasStandby',
      `starts from its standby copy when its member fails${gap ? `, but ${gap}` : ''}`,
    );
  }
  if (isHandedOver(status?.move))
    return yes('Moving', 'returns to the source of its move when its member fails');
  switch (verdict.reason) {
    case 'NoCopy':
      return noStandby;
    case 'Superseded':
      return no('StandbySuperseded', 'its copy is from before a restore or a rebuild');
    case 'TooOld':
      return no('StandbyTooOld', 'its copy is older than standby.maxAgeSeconds allows');
    case 'Incomplete':
      return no('LocalDevice', `its standby copy does not count: ${verdict.cause}`);
    case 'Unconfirmed':
      return {
        status: 'Unknown',
        reason: 'StandbyUnconfirmed',
        message: `its standby copy does not count: ${verdict.cause}`,
      };
  }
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
