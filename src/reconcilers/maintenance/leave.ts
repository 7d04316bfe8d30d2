import type { Instance, InstanceStatusEvacuation } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { describeClaim, findDisruptionClaim, claimRemovesInstance } from '../../api/instance/claim.ts';
import {
  isCordoned,
  isStoppedByEvacuation,
  readEvacuationRecord,
  type EvacuationMode,
} from '../../api/placement/evacuation.ts';
import { describeMove, isHandedOver, type Move } from '../../api/placement/move.ts';
import { isOnline } from '../member/availability.ts';
import type { PlacementResult } from '../placement/place.ts';
import { findAutoMoveBlocker } from './find-auto-move-blocker.ts';
import type { InstancePlanEntry, MaintenanceDeps, EarlierDecisions } from './plan.ts';

type Hold = NonNullable<InstanceStatusEvacuation['hold']>;

const attemptsMax = 3;

/** Whether the member is out of service for this instance. */
export function mustAvoidMember({ status }: Instance, member: Member): boolean {
  const isEvicted = status?.evacuation?.evictedFrom?.includes(member.metadata.name) === true;
  return member.spec.evacuated === true || (isEvicted && isCordoned(member));
}

/** Plans how an instance leaves its member. An instance that cannot move is stopped, so that an evacuation always ends. */
export function planInstanceEvacuation(
  instance: Instance,
  member: Member,
  deps: MaintenanceDeps,
  { planned, isFull }: EarlierDecisions,
): InstancePlanEntry {
  const { name } = member.metadata;
  const mode = member.spec.evacuation?.mode ?? deps.modeOf(instance);
  const claim = findDisruptionClaim(instance);
  const tie =
    findAutoMoveBlocker(instance, mode, deps.devicesOf(instance)) ??
    (claim !== undefined && claimRemovesInstance(claim) ? describeClaim(claim) : undefined) ??
    findGiveUpReason(instance, attemptsToLeave(instance));
  if (tie !== undefined) return hold(instance, name, chooseHold(instance, mode), tie);
  if (!isOnline(member)) {
    const stage = isStoppedByEvacuation(instance) ? 'done' : 'waiting';
    return { instance, action: 'Stay', stage, message: `member ${name} is offline` };
  }
  if (isFull) return waitForTurn(instance);
  const place = findRefuge(instance, planned, deps);
  if (place.kind === 'none') return hold(instance, name, 'Stop', place.message);
  return beginMove(instance, name, {
    to: place.member,
    reason: 'Evacuation',
    ...(mode === 'migrate' ? { cold: true } : {}),
  });
}

/**
 * Chooses the target member. A member to which a move has just failed is the last resort, because placement alone would
 * choose it again.
 */
function findRefuge(
  instance: Instance,
  planned: EarlierDecisions['planned'],
  { findPlace, listMembers }: MaintenanceDeps,
): PlacementResult {
  const desired = { reason: 'evacuation', planned } as const;
  const best = findPlace(instance, desired);
  const { result, to } = instance.status?.lastMove ?? {};
  if (best.kind === 'none' || result !== 'Failed' || to !== best.member) return best;
  const among = listMembers()
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== to);
  const other = findPlace(instance, { ...desired, among });
  return other.kind === 'found' ? other : best;
}

export function waitForTurn(instance: Instance): InstancePlanEntry {
  return { instance, action: 'Move', stage: 'waiting', message: 'waiting for its turn' };
}

export function followMove(instance: Instance, move: Move): InstancePlanEntry {
  return { instance, action: 'Move', to: move.to, stage: 'underWay', message: describeMove(move) };
}

export function beginMove(instance: Instance, home: string, move: Move): InstancePlanEntry {
  const evacuation = note(instance, home, { attempts: (readEvacuationRecord(instance).attempts ?? 0) + 1 });
  return { instance, action: 'Move', to: move.to, stage: 'due', change: { move, evacuation } };
}

/**
 * Returns the limit of move attempts. It doubles while the instance is away from its original member, because some
 * attempts may have been spent on returning there, and other members may still work.
 */
function attemptsToLeave({ status }: Instance): number {
  return status?.evacuation?.from === status?.member ? attemptsMax : 2 * attemptsMax;
}

export function findGiveUpReason(instance: Instance, max = attemptsMax): string | undefined {
  if (isHandedOver(instance.status?.move)) return 'it has not started since its last move';
  const { attempts = 0 } = readEvacuationRecord(instance);
  return attempts < max
    ? undefined
    : `${attempts} moves failed: ${instance.status?.lastMove?.message ?? 'cancelled'}`;
}

function chooseHold({ spec }: Instance, mode: EvacuationMode): Hold {
  if (mode === 'force-stop') return 'Kill';
  return mode === 'stateful-stop' && spec.type === 'virtual-machine' ? 'Save' : 'Stop';
}

function hold(instance: Instance, home: string, action: Hold, message: string): InstancePlanEntry {
  if (isStoppedByEvacuation(instance)) return { instance, action, message, stage: 'done' };
  if (readEvacuationRecord(instance).hold === action) return { instance, action, message, stage: 'underWay' };
  return {
    instance,
    action,
    message,
    stage: 'due',
    change: { evacuation: note(instance, home, { hold: action, message }) },
  };
}

/** Returns the new `status.evacuation`. An instance that is evacuated a second time keeps its original member as its home. */
function note(
  { status }: Instance,
  home: string,
  news: Partial<InstanceStatusEvacuation>,
): InstanceStatusEvacuation {
  const { from = home, evictedFrom } = status?.evacuation ?? {};
  return { ...readEvacuationRecord({ status }), from, evictedFrom, epoch: status?.epoch, ...news };
}
