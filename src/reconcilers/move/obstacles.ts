import { isParked } from '../../api/placement/evacuation.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { unavailability } from '../member/availability.ts';
import { isStopMode } from '../maintenance/find-tie.ts';
import { mustKeepOff } from '../maintenance/leave.ts';
import { findDesiredMember, isRequested } from '../instance/desired-member.ts';
import type { MoveDeps } from './move-deps.ts';

interface Obstacle {
  /** An `outage` of a member passes by itself, `unavailable` by its operator; `unfit` is the business of the instance's owner. */
  readonly kind: 'outage' | 'unavailable' | 'unfit';
  readonly message: string;
}

// Each try may stop the instance.
export const retryMs = 5 * 60_000;

/** A change of the spec may have removed the cause, so it ends the wait. */
export function findRetryMs(draft: Draft<Instance>, { getMember, nowMs }: MoveDeps): number {
  const { lastMove } = draft.status;
  if (
    lastMove?.result !== 'Failed' ||
    !isRequested(draft, lastMove.to, getMember) ||
    lastMove.generation !== draft.metadata.generation
  )
    return 0;
  return Math.max(0, Date.parse(lastMove.endedAt) + retryMs - nowMs());
}

/** The member that the spec sends it to, or what is in the way; undefined when it is where it should be. */
export function findTarget(draft: Draft<Instance>, deps: MoveDeps): Obstacle | string | undefined {
  const desired = findDesiredMember(draft);
  if (desired === undefined) return undefined;
  const { member = '', lastMove } = draft.status;
  // Its owner has had a try, and could name one target after the other.
  if (lastMove?.from === member && isAwaited(draft, deps))
    return { kind: 'unavailable', message: `the evacuation of member ${member} takes precedence` };
  if (!desired.startsWith('@')) return findObstacle(draft, desired, deps) ?? desired;
  const place = deps.findPlace(draft, { reason: 'move' });
  if (place.kind === 'none') return { kind: 'unfit', message: place.message };
  return findObstacle(draft, place.member, deps) ?? place.member;
}

export function findObstacle(draft: Draft<Instance>, to: string, deps: MoveDeps): Obstacle | undefined {
  const { member = '', imageDigest, renamedTo } = draft.status;
  if (isUnheard(deps.getMember(member))) return { kind: 'outage', message: `member ${member} is offline` };
  if (deps.getMember(member) === undefined)
    return { kind: 'unavailable', message: `member ${member} is gone` };
  if (imageDigest === undefined) return { kind: 'unfit', message: 'it has no disk yet' };
  if (renamedTo !== undefined) return { kind: 'unfit', message: 'it is being renamed' };
  if (holdsUpStop(draft, deps))
    return { kind: 'unavailable', message: `member ${member} is evacuated by stopping its instances` };
  const ofTarget = findTargetObstacle(draft, to, deps);
  if (ofTarget !== undefined || deps.isResolvable(draft)) return ofTarget;
  return {
    kind: 'unfit',
    message: 'something that it refers to is missing; see the Resolved condition',
  };
}

/** A guest can make a live move last for hours, and its owner can ask for the next. */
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
  const away = unavailability(member);
  if (away !== undefined)
    return { kind: isTakenOut(member) ? 'unavailable' : 'outage', message: `member ${name} ${away}` };
  const { kind, message } = findPlace(draft, { reason: 'move', member: name });
  return kind === 'found' ? undefined : { kind: awaitsNetwork(draft, name) ? 'outage' : 'unfit', message };
}

/** Whatever else keeps a member from taking instances passes, as the quarantine after a healing does. */
function isTakenOut(member: Member): boolean {
  return !isUnheard(member) && (isDeleting(member.metadata) || member.spec.evacuated === true);
}

/** Whether an evacuation waits for it to leave or to stop. */
export function isAwaited(draft: Draft<Instance>, { getMember }: MoveDeps): boolean {
  const member = getMember(draft.status.member ?? '');
  return member !== undefined && mustKeepOff(draft, member) && !isParked(draft);
}
