import type { ConditionText } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance, InstanceStatusHealed } from '../../api/generated/instance.ts';
import { describeDiskAfterHealing } from '../../api/healing/describe-disk-after-healing.ts';
import { locateStandbyCopy } from '../../api/healing/standby.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { reportCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';
import { swapRootAndSpareDisk } from '../instance/pool-change.ts';
import type { FindPlacement, PlacementResult, PlacementRequest } from '../placement/place.ts';

type Disk = NonNullable<InstanceStatusHealed['disk']>;

export interface HealingTarget {
  readonly member: string;
  readonly disk: Disk;
}

/** Returns the member on which to heal an instance, and the newest disk that is available for it. */
export function findHealingTarget(
  instance: Instance,
  healable: ConditionText | undefined,
  findPlace: FindPlacement,
): PlacementResult & Pick<HealingTarget, 'disk'> {
  const { move, sharedPool, standby } = instance.status ?? {};
  const ask = (disk: Disk, member?: string) => ({
    ...findPlace(instance, placementRequestFor(instance, disk, member)),
    disk,
  });
  if (healable?.status === 'Unknown')
    return { kind: 'none', reason: 'NoSuitableMember', message: healable.message, disk: 'Standby' };
  if (sharedPool !== undefined) return ask('Shared');
  if (isHandedOver(move)) {
    const back = ask('Source', move?.from);
    if (back.kind === 'found' || healable?.reason === 'Moving') return back;
  }
  return healable?.reason === 'HasStandby'
    ? ask('Standby', locateStandbyCopy(standby)?.member)
    : ask('Image');
}

/** Assigns the instance to another member. Returns the message for users. */
export function reassignForHealing(
  { metadata, status }: Draft<Instance>,
  { member, disk }: HealingTarget,
  nowMs: number,
): string {
  const from = status.member ?? '';
  const epoch = (status.epoch ?? 0) + 1;
  const copiedAt = disk === 'Standby' ? status.standby?.copy?.at : undefined;
  if (disk === 'Source' && status.move?.pool !== undefined)
    swapRootAndSpareDisk(status, member, status.spareDisk?.pool);
  status.member = member;
  status.epoch = epoch;
  status.runLease = { epoch, unclaimed: true };
  status.healed = { from, epoch, at: formatTimestamp(nowMs), disk, copiedAt };
  if (disk === 'Standby') {
    status.setBackEpoch = epoch;
    status.setBackID = `${epoch}-${nowMs}`;
    status.standby = locateStandbyCopy(status.standby);
  }
  status.state = 'Pending';
  for (const field of ['pid', 'runsWith', 'startedAt', 'addresses'] as const) status[field] = undefined;
  // Clearing the image digest makes the new member create a disk from the image.
  if (disk === 'Image') status.imageDigest = undefined;
  const message = `member ${from} failed; on ${member} it is ${describeDiskAfterHealing(status.healed)}`;
  for (const type of ['Prepared', 'Running', 'Ready']) {
    reportCondition(metadata, status, type, { status: 'False', reason: 'Healing', message }, nowMs);
  }
  return message;
}

/** Strict placement rules also apply to the member with the standby copy, unless `spec.standby.member` names it. */
function placementRequestFor({ spec }: Instance, disk: Disk, member: string | undefined): PlacementRequest {
  const hasCopies = disk === 'Standby';
  return hasCopies && member !== undefined && member !== spec.standby?.member
    ? { reason: 'healing', among: [member], hasCopies }
    : { reason: 'healing', member, hasCopies };
}
