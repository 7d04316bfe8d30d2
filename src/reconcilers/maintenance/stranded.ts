import type { Member } from '../../api/generated/member.ts';
import { findCondition } from '../../api/conditions.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';
import { isOnline } from '../member/availability.ts';
import { findAutoMoveBlocker } from './find-auto-move-blocker.ts';
import type { InstancePlanEntry, MaintenanceDeps, StrandedVolume } from './plan.ts';

/**
 * Plans the move of a volume off an evacuated member, when the instance that uses it is unplaced and cannot be placed
 * there. The volume's controller carries the move out. Volumes move one at a time: the first one ties the instance, and
 * so its other volumes, to the target.
 */
export function planStrandedVolumeMove(
  { volume, user: instance }: StrandedVolume,
  member: Member,
  deps: MaintenanceDeps,
): InstancePlanEntry {
  const { name } = member.metadata;
  const what = `volume ${volume.metadata.name}`;
  const stay = (why: string): InstancePlanEntry => ({
    instance,
    action: 'Stay',
    stage: 'done',
    message: `it cannot start, because ${what} stays on ${name}: ${why}`,
  });
  const mode = member.spec.evacuation?.mode ?? deps.modeOf(instance);
  const tie = findAutoMoveBlocker(instance, mode, deps.devicesOf(instance));
  if (tie !== undefined) return stay(tie);
  if (instance.spec.placement?.member !== undefined) return stay('its spec names a member');
  if (!isOnline(member)) return stay('the member is offline');

  const moveTo = (to: string): InstancePlanEntry => {
    const placed = findCondition(volume.status, 'Placed');
    return placed?.reason === cannotMoveReason
      ? { ...stay(placed.message), to }
      : { instance, action: 'Move', to, stage: 'underWay', message: `moving ${what} to ${to}` };
  };
  if (instance.metadata.uid === undefined)
    return { instance, action: 'Move', stage: 'waiting', message: 'waiting for its set to create it again' };
  if (volume.status?.move !== undefined) return moveTo(volume.status.move.to);
  const place = deps.findPlace({ ...instance, status: { member: name } }, { reason: 'evacuation' });
  return place.kind === 'none' ? stay(place.message) : moveTo(place.member);
}
