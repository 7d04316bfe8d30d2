import { isDeepStrictEqual } from 'node:util';
import { isTrue } from '../../api/conditions.ts';
import { isParked } from '../../api/placement/evacuation.ts';
import type { Instance, InstanceStatusLastMove } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';
import { cannotMoveReason, carries, isHandedOver, toCarried, type Move } from '../../api/placement/move.ts';
import { keyOf } from '../../api/resource.ts';
import { locateCopy } from '../../api/healing/standby.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { unavailability } from '../member/availability.ts';
import { settled, type Outcome, type Step } from '../step.ts';
import { isStopMode } from '../maintenance/find-tie.ts';
import { mustKeepOff } from '../maintenance/leave.ts';
import { findDesiredMember, isRequested, noteGroup } from './desired-member.ts';
import type { PlacementDeps } from './placement.ts';
import { dropStaleClaim, exchangeDisks } from './pool-change.ts';

export interface MoveDeps extends Pick<PlacementDeps, 'assume' | 'findPlace'> {
  readonly getMember: (name: string) => Member | undefined;
  readonly isResolvable: (instance: Instance) => boolean;
  readonly movesLive: (instance: Instance) => boolean;
  /** Whether one of its networks is Pending on that member, as those of OVN are after each start of musterd. */
  readonly awaitsNetwork: (instance: Instance, member: string) => boolean;
  /** Returns the volumes that would move with the instance. */
  readonly listCarried: (instance: Instance) => readonly StorageVolume[];
  /** Returns the names of its volumes in shared pools. */
  readonly listShared: (instance: Instance) => readonly string[];
  /** See `findPoolChange`. */
  readonly findNewPool: (instance: Instance) => string | undefined;
  readonly getVolume: (name: string) => StorageVolume | undefined;
  readonly nowMs: () => number;
}

interface Obstacle {
  /** An `outage` of a member passes by itself, `unavailable` by its operator; `unfit` is the business of the instance's owner. */
  readonly kind: 'outage' | 'unavailable' | 'unfit';
  readonly message: string;
}

// Each try may stop the instance.
const retryMs = 5 * 60_000;
const capacityRecheckMs = 30_000;
const startGraceMs = 30_000;

/**
 * Begins, hands over and ends moves; the two hosts write the phases in between. It is the first step: an instance that
 * was stopped for a move must not stay so because something else is wrong with it.
 */
export const move: Step<Draft<Instance>, MoveDeps> = {
  run(draft, deps) {
    const { status } = draft;
    if (status.move !== undefined) advance(draft, status.move, deps);
    dropStaleClaim(status, (name) => deps.getMember(name) !== undefined);
    noteGroup(draft, deps.getMember);
    const to =
      status.move === undefined && findRetryMs(draft, deps) === 0 ? findTarget(draft, deps) : undefined;
    if (typeof to === 'string') {
      deps.assume(keyOf(draft), to);
      begin(draft, { to, reason: 'Requested' }, deps);
    }
    return settled;
  },
};

/** The last step: nothing else announces that the wait before a move is over, or that the target has room now. */
export const retryMove: Step<Draft<Instance>, MoveDeps> = {
  run(draft, deps) {
    const { move: current } = draft.status;
    if (findDesiredMember(draft) === undefined || (current !== undefined && !isHandedOver(current)))
      return settled;
    return {
      kind: 'waiting',
      reason: cannotMoveReason,
      message: '',
      recheckMs: findGraceMs(draft, deps) || findRetryMs(draft, deps) || capacityRecheckMs,
    };
  },
};

/** Lets the condition of the placement also say where the instance is going, or why it is not. */
export function withMove<Deps>(
  placement: Step<Draft<Instance>, Deps>,
): Step<Draft<Instance>, Deps & MoveDeps> {
  return {
    ...placement,
    async run(draft, deps, signal) {
      const outcome = await placement.run(draft, deps, signal);
      // It may have got its first member in this very pass.
      noteGroup(draft, deps.getMember);
      return describeMove(draft, deps) ?? outcome;
    },
  };
}

function advance(draft: Draft<Instance>, current: Move, deps: MoveDeps): void {
  const { status } = draft;
  const ending = findEnding(draft, current, deps);
  if (ending !== undefined) {
    end(draft, current, ending, deps);
    return;
  }
  if (isHandedOver(current)) return;
  const { to, phase = 'Pending', reason } = current;
  // Once all is copied the source has done its part: it starts nothing without asking.
  const obstacle = phase === 'Copied' ? findTargetObstacle(draft, to, deps) : findObstacle(draft, to, deps);
  if (obstacle?.kind === 'outage' && reason === 'Requested') {
    // The instance runs again, and what was copied is kept. A controller would rather choose another member.
    status.move = { ...current, phase: 'Pending', message: obstacle.message };
  } else if (obstacle !== undefined)
    end(draft, current, { result: 'Failed', message: obstacle.message }, deps);
  else if (phase === 'Pending') begin(draft, current, deps);
  else if (hasOtherDisks(draft, current, deps)) beginAgain(draft, current, deps);
  else if (phase === 'Copied') handOver(draft, current, deps);
}

/** Only where nobody else waits for the move: its owner could have it begin again for ever. */
function beginAgain(draft: Draft<Instance>, current: Move, deps: MoveDeps): void {
  if (current.reason === 'Requested' && !isAwaited(draft, deps)) begin(draft, current, deps);
  else
    end(
      draft,
      current,
      { result: 'Failed', message: 'its volumes or its pool were changed during the move' },
      deps,
    );
}

/** Whether an evacuation waits for it to leave or to stop. */
function isAwaited(draft: Draft<Instance>, { getMember }: MoveDeps): boolean {
  const member = getMember(draft.status.member ?? '');
  return member !== undefined && mustKeepOff(draft, member) && !isParked(draft);
}

function handOver({ status }: Draft<Instance>, current: Move, deps: MoveDeps): void {
  const { to } = current;
  // Its source has never said that it stopped: see `findArrival`.
  if (current.live === true)
    status.conditions = status.conditions?.map((known) =>
      ['Ready', 'Running'].includes(known.type)
        ? {
            ...known,
            status: 'False',
            reason: 'Moving',
            message: `moving live to member ${to}`,
            lastTransitionTime: formatTimestamp(deps.nowMs()),
          }
        : known,
    );
  // A healing has used that copy up. Seen from the target it would look like one to fall back on.
  if (locateCopy(status.standby)?.member === status.member) delete status.standby;
  if (current.pool !== undefined) exchangeDisks(status, to, current.pool);
  status.member = to;
  status.epoch = (status.epoch ?? 0) + 1;
  if (status.runLease !== undefined) status.runLease = { epoch: status.epoch, unclaimed: true };
  status.move = {
    ...current,
    phase: 'Starting',
    handedOverAt: formatTimestamp(deps.nowMs()),
    message: undefined,
  };
}

/** A volume was attached or detached on the way, or another pool was named. */
function hasOtherDisks(
  draft: Instance,
  { volumes = [], sharedVolumes = [], pool }: Move,
  { findNewPool, listCarried, listShared }: MoveDeps,
): boolean {
  return !isDeepStrictEqual(
    [volumes, sharedVolumes, pool],
    [listCarried(draft).map(toCarried), listShared(draft), findNewPool(draft)],
  );
}

type Ending = Pick<InstanceStatusLastMove, 'message' | 'result'>;

function findEnding(draft: Draft<Instance>, current: Move, deps: MoveDeps): Ending | undefined {
  const { status } = draft;
  const { from = status.member, to, phase, reason, message } = current;
  if (status.member !== (isHandedOver(current) ? to : from) || to === from) {
    return { result: 'Cancelled', message: 'it was assigned to another member during the move' };
  }
  if (phase === 'Failed') return { result: 'Failed', message };
  if (isHandedOver(current)) return findArrival(draft, deps);
  const isWithdrawn = reason === 'Requested' && !isRequested(draft, to, deps.getMember);
  return isWithdrawn
    ? { result: 'Cancelled', message: `spec.placement no longer requests ${to}` }
    : undefined;
}

/** The source made both conditions false when it stopped the instance, so a true one is the word of the target. */
function findArrival(draft: Draft<Instance>, deps: MoveDeps): Ending | undefined {
  const { status } = draft;
  // The move is all that tells its volumes to follow.
  if (status.move?.volumes?.some(({ name }) => carries(status.move, deps.getVolume(name))) === true)
    return undefined;
  if (isTrue(status, 'Running') || isTrue(status, 'Ready')) return { result: 'Moved' };
  if (findGraceMs(draft, deps) > 0) return undefined;
  // One that cannot start there has to be able to move on, or back.
  const next = isRequested(draft, status.member ?? '', deps.getMember) ? undefined : findTarget(draft, deps);
  if (typeof next !== 'string') return undefined;
  return { result: 'Failed', message: `it was redirected to ${next} before it had started` };
}

/** What is left of the target's time to start it. Sent on without a start, it leaves a stray on its source. */
function findGraceMs({ status }: Draft<Instance>, { nowMs }: MoveDeps): number {
  const { handedOverAt } = status.move ?? {};
  if (handedOverAt === undefined) return 0;
  // The clock of the leader before may have been hours ahead.
  return Math.max(0, startGraceMs - Math.abs(nowMs() - Date.parse(handedOverAt)));
}

function begin(draft: Draft<Instance>, asked: Move, deps: MoveDeps): void {
  const { listCarried, movesLive, nowMs } = deps;
  const { metadata, status } = draft;
  const volumes = listCarried(draft).map(toCarried);
  const sharedVolumes = [...deps.listShared(draft)];
  const pool = deps.findNewPool(draft);
  const burden = findBurden(draft, [...volumes.map(({ name }) => name), ...sharedVolumes], pool);
  const isLive =
    !needsRestart(asked, burden) &&
    (status.state === 'Running' || status.state === 'Frozen') &&
    movesLive(draft);
  if (isLive && burden !== undefined) {
    const message = `${burden} cannot be moved live; unset migration.stateful to move it with a restart`;
    end(draft, asked, { result: 'Failed', message }, deps);
    return;
  }
  const { live: _before, volumes: _carried, sharedVolumes: _shared, ...desired } = asked;
  status.move = {
    ...desired,
    ...(isLive ? { live: true } : {}),
    ...(volumes.length > 0 ? { volumes } : {}),
    ...(sharedVolumes.length > 0 ? { sharedVolumes } : {}),
    from: status.member,
    pool,
    // A copy that was complete before the instance ran again is not complete now.
    attempt: metadata.resourceVersion,
    phase: isLive || asked.cold === true || status.state === 'Stopped' ? 'Stopping' : 'Copying',
    startedAt: asked.startedAt ?? formatTimestamp(nowMs()),
    message: undefined,
  };
}

/** What cannot move live. A disk in a shared pool is never attached to two members. */
export function findBurden(
  { status = {} }: Instance,
  volumes: readonly string[],
  newPool?: string,
): string | undefined {
  const pool = status.sharedPool ?? newPool;
  if (pool !== undefined) return `its disk in the shared pool ${pool}`;
  return volumes.length > 0 ? `its volumes (${volumes.join(', ')})` : undefined;
}

/** An evacuation stops what does not move: a restart is the shorter outage. */
function needsRestart({ cold, reason }: Move, burden: string | undefined): boolean {
  return cold === true || (burden !== undefined && (reason === 'Evacuation' || reason === 'Restore'));
}

function end(
  { metadata: { generation }, status }: Draft<Instance>,
  { from = status.member, to, reason }: Move,
  ending: Ending,
  { nowMs }: MoveDeps,
): void {
  status.move = undefined;
  status.lastMove = { from, to, reason, ...ending, generation, endedAt: formatTimestamp(nowMs()) };
  if (ending.result === 'Moved') status.arrivedEpoch = status.epoch;
}

/** A change of the spec may have removed the cause, so it ends the wait. */
function findRetryMs(draft: Draft<Instance>, { getMember, nowMs }: MoveDeps): number {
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
function findTarget(draft: Draft<Instance>, deps: MoveDeps): Obstacle | string | undefined {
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

function findObstacle(draft: Draft<Instance>, to: string, deps: MoveDeps): Obstacle | undefined {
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

function findTargetObstacle(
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

function describeMove(draft: Draft<Instance>, deps: MoveDeps): Outcome | undefined {
  const { member = '', move: current, lastMove } = draft.status;
  const say = (reason: string, message: string): Outcome => ({ kind: 'settled', reason, message });
  if (current !== undefined)
    return say('Moving', `moving from member ${current.from ?? member} to ${current.to}`);
  const to = findDesiredMember(draft);
  if (to === undefined) return undefined;
  const target = findTarget(draft, deps);
  const { kind, message } =
    typeof target === 'object'
      ? target
      : {
          kind: 'unfit',
          message: `${lastMove?.message ?? ''}; retrying every ${retryMs / 60_000} minutes`,
        };
  return kind === 'unfit'
    ? say(cannotMoveReason, `stays on member ${member}, and cannot move to ${to}: ${message}`)
    : say('MoveWaits', `on member ${member} until it can move to ${to}: ${message}`);
}
