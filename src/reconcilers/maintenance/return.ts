import { isWitness } from '../../api/cluster/witness.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Instance, InstanceStatusEvacuation } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import {
  findActiveMove,
  describeClaim,
  findDisruptionClaim,
  claimRemovesInstance,
} from '../../api/instance/claim.ts';
import { evacuatedReason, isCordoned, isHeldForEvacuation } from '../../api/placement/evacuation.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { isMemberRequested } from '../instance/desired-member.ts';
import { isOnline, findUnschedulableReason } from '../member/availability.ts';
import { isStopMode } from './find-auto-move-blocker.ts';
import { beginMove, findGiveUpReason, mustAvoidMember, waitForTurn } from './leave.ts';
import type { InstancePlanEntry, MaintenanceDeps, EarlierDecisions } from './plan.ts';

/** Plans the return of an evacuated instance to its restored member. */
export function planReturn(
  instance: Instance,
  home: Member,
  deps: MaintenanceDeps,
  { planned, isFull }: EarlierDecisions,
): InstancePlanEntry {
  const { name } = home.metadata;
  const stay = (message: string): InstancePlanEntry => ({ instance, action: 'Stay', stage: 'done', message });
  const blocker = findGiveUpReason(instance) ?? findReturnBlocker(instance, home, deps);
  if (blocker !== undefined) return stay(blocker);
  if (isFull) return { ...waitForTurn(instance), to: name };
  // As in an evacuation, peers of its placement group that are still elsewhere do not block the move, because they follow.
  const where = instance.spec.placement?.member === name ? { member: name } : { among: [name] };
  const place = deps.findPlace(instance, { reason: 'evacuation', planned, ...where });
  if (place.kind === 'none') return stay(place.message);
  return beginMove(instance, name, {
    to: name,
    reason: 'Restore',
    ...(deps.modeOf(instance) === 'migrate' ? { cold: true } : {}),
  });
}

function findReturnBlocker(
  instance: Instance,
  home: Member,
  { getMember }: MaintenanceDeps,
): string | undefined {
  const { status } = instance;
  const claim = findDisruptionClaim(instance);
  if (claim !== undefined && claimRemovesInstance(claim)) return describeClaim(claim);
  if (home.spec.evacuation?.skipReturn === true) return 'the member was restored without its instances';
  const host = getMember(status?.member ?? '');
  if (host === undefined || !isOnline(host)) return 'its current member is offline';
  const unavailable = findUnschedulableReason(home);
  return unavailable && `member ${home.metadata.name} ${unavailable}`;
}

/** Returns the status change that clears an evacuation's obsolete move or record, or undefined if there is none. */
export function planEvacuationCleanup(
  instance: Instance,
  { getMember }: Pick<MaintenanceDeps, 'getMember'>,
): InstancePlanEntry['change'] {
  const { evacuation, member = '' } = instance.status ?? {};
  const host = getMember(member);
  if (evacuation === undefined || host === undefined) return undefined;
  if (isCalledOff(instance, host)) return { move: undefined };
  if (mustAvoidMember(instance, host)) return undefined;
  return (
    trimNote(instance, evacuation, getMember) ??
    (isOver(instance, getMember(evacuation.from)) ? { evacuation: undefined } : undefined)
  );
}

/** Whether an evacuation move was cancelled, by a restore or by a switch to a mode that stops all instances. */
function isCalledOff(instance: Instance, host: Member): boolean {
  const move = instance.status?.move;
  if (move?.reason !== 'Evacuation' || isHandedOver(move)) return false;
  return !mustAvoidMember(instance, host) || isStopMode(host.spec.evacuation?.mode);
}

/** Whether the evacuation is over: the instance is at home and its member has resumed it, or it has no home to return to. */
function isOver(instance: Instance, home: Member | undefined): boolean {
  const { spec, status } = instance;
  if (home === undefined) return true;
  if (findActiveMove(instance) !== undefined) return false;
  if (isWitness(home)) return true;
  const { name } = home.metadata;
  if (status?.member === name) return findCondition(status, 'Running')?.reason !== evacuatedReason;
  const { member, clusterGroup } = spec.placement ?? {};
  return (member ?? clusterGroup) !== undefined && !isMemberRequested(instance, name, () => home);
}

/**
 * Clears what no longer applies in `status.evacuation`: the order to stay stopped, and finished evictions, which the
 * next cordon would otherwise reactivate.
 */
function trimNote(
  instance: Instance,
  { from, evictedFrom = [] }: InstanceStatusEvacuation,
  getMember: MaintenanceDeps['getMember'],
): InstancePlanEntry['change'] {
  const lasting = evictedFrom.filter((name) => {
    const member = getMember(name);
    return member !== undefined && isCordoned(member);
  });
  return isHeldForEvacuation(instance) || lasting.length < evictedFrom.length
    ? { evacuation: { from, evictedFrom: lasting } }
    : undefined;
}
