import {
  describeClaim,
  findDisruptionClaim,
  claimRemovesInstance,
  isMoveClaim,
} from '../../api/instance/claim.ts';
import { isStoppedByEvacuation } from '../../api/placement/evacuation.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isRenamePair } from '../../api/placement/is-renamed-from.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { findUnschedulableReason } from '../member/availability.ts';
import { isStopMode } from '../maintenance/find-auto-move-blocker.ts';
import { mustAvoidMember } from '../maintenance/leave.ts';
import { findDesiredMember, isMemberRequested } from '../instance/desired-member.ts';
import type { MoveDeps } from './move-deps.ts';

interface Obstacle {
  /**
   * `claim` (another operation is under way) and `outage` (a member is offline) end by themselves. `unavailable` needs an
   * operator, and `unfit` a change by the instance's owner.
   */
  readonly kind: 'claim' | 'outage' | 'unavailable' | 'unfit';
  readonly message: string;
}

// The delay before a failed move is retried. It is long because each attempt may stop the instance.
export const retryMs = 5 * 60_000;

/** Returns the time until a failed move may be retried. A spec change ends the wait, because it may have removed the cause. */
export function findRetryMs(draft: Draft<Instance>, { getMember, nowMs }: MoveDeps): number {
  const { lastMove } = draft.status;
  if (
    lastMove?.result !== 'Failed' ||
    !isMemberRequested(draft, lastMove.to, getMember) ||
    lastMove.generation !== draft.metadata.generation
  )
    return 0;
  return Math.max(0, Date.parse(lastMove.endedAt) + retryMs - nowMs());
}

/** Returns the member to which the spec sends the instance, or the obstacle. Undefined if no move is needed. */
export function findTarget(draft: Draft<Instance>, deps: MoveDeps): Obstacle | string | undefined {
  const desired = findDesiredMember(draft);
  if (desired === undefined) return undefined;
  const { member = '', lastMove } = draft.status;
  // During an evacuation, a requested move gets only one attempt. The owner could otherwise block the evacuation by naming
  // one target after another.
  if (lastMove?.from === member && isAwaitedByEvacuation(draft, deps))
    return { kind: 'unavailable', message: `the evacuation of member ${member} takes precedence` };
  if (!desired.startsWith('@')) return findObstacle(draft, desired, deps) ?? desired;
  const place = deps.findPlace(draft, { reason: 'move' });
  if (place.kind === 'none') return { kind: 'unfit', message: place.message };
  return findObstacle(draft, place.member, deps) ?? place.member;
}

export function findObstacle(draft: Draft<Instance>, to: string, deps: MoveDeps): Obstacle | undefined {
  const { member = '', imageDigest, state } = draft.status;
  if (isMemberOffline(deps.getMember(member)))
    return { kind: 'outage', message: `member ${member} is offline` };
  if (deps.getMember(member) === undefined)
    return { kind: 'unavailable', message: `member ${member} is gone` };
  const claimed = findClaimObstacle(draft, deps);
  if (claimed !== undefined) return claimed;
  if (imageDigest === undefined) {
    // Wait for a disk that is still being created. An evacuation would otherwise use up all its attempts on a new instance at
    // once, and leave it behind.
    const isComing = state !== 'Error' && deps.isResolvable(draft);
    return { kind: isComing ? 'claim' : 'unfit', message: 'it has no disk yet' };
  }
  if (holdsUpStop(draft, deps))
    return { kind: 'unavailable', message: `member ${member} is evacuated by stopping its instances` };
  const ofTarget = findTargetObstacle(draft, to, deps);
  if (ofTarget !== undefined || deps.isResolvable(draft)) return ofTarget;
  return {
    kind: 'unfit',
    message: 'something that it refers to is missing; see the Resolved condition',
  };
}

function findClaimObstacle(instance: Instance, deps: MoveDeps): Obstacle | undefined {
  const { isForecast = false, getInstance } = deps;
  const { renamedFrom } = instance.status ?? {};
  // A rename ends when the instance with the former name has handed over its snapshots, and is being deleted.
  const former = renamedFrom === undefined ? undefined : getInstance(renamedFrom);
  if (former !== undefined && isRenamePair(instance, former) && !isDeleting(former.metadata))
    return { kind: 'claim', message: `waiting for its rename from ${former.metadata.name}` };
  const claim = findDisruptionClaim(instance);
  if (claim === undefined || isMoveClaim(claim) || (isForecast && !claimRemovesInstance(claim)))
    return undefined;
  return { kind: claimRemovesInstance(claim) ? 'unfit' : 'claim', message: describeClaim(claim) };
}

/**
 * Whether a live move would delay an evacuation that stops instances. A guest can prolong a live move for hours, and
 * its owner can repeat it.
 */
function holdsUpStop(draft: Draft<Instance>, { getMember, movesLive }: MoveDeps): boolean {
  const { member = '', move: current, state } = draft.status;
  const { evacuated, evacuation } = getMember(member)?.spec ?? {};
  if (evacuated !== true || !isStopMode(evacuation?.mode)) return false;
  return current === undefined ? state !== 'Stopped' && movesLive(draft) : current.live === true;
}

export function findTargetObstacle(
  draft: Instance,
  name: string,
  { awaitsNetwork, getMember, findPlace }: MoveDeps,
): Obstacle | undefined {
  const member = getMember(name);
  if (member === undefined) return { kind: 'unfit', message: `member "${name}" does not exist` };
  const away = findUnschedulableReason(member);
  if (away !== undefined)
    return { kind: isTakenOut(member) ? 'unavailable' : 'outage', message: `member ${name} ${away}` };
  const { kind, message } = findPlace(draft, { reason: 'move', member: name });
  return kind === 'found' ? undefined : { kind: awaitsNetwork(draft, name) ? 'outage' : 'unfit', message };
}

/** Whether the member is evacuated or being removed. Other causes, such as the quarantine after a healing, are temporary. */
function isTakenOut(member: Member): boolean {
  return !isMemberOffline(member) && (isDeleting(member.metadata) || member.spec.evacuated === true);
}

/** Whether an evacuation is waiting for the instance to leave or to stop. */
export function isAwaitedByEvacuation(draft: Draft<Instance>, { getMember }: MoveDeps): boolean {
  const member = getMember(draft.status.member ?? '');
  return member !== undefined && mustAvoidMember(draft, member) && !isStoppedByEvacuation(draft);
}
