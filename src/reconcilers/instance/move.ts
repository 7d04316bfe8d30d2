import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { locateStandbyCopy } from '../../api/healing/standby.ts';
import { isMoveWaitingForClaim } from '../../api/instance/claim.ts';
import { enterPhase } from '../../api/placement/move-phases.ts';
import { cannotMoveReason, isHandedOver, type Move } from '../../api/placement/move.ts';
import { keyOf } from '../../api/resource.ts';
import type { Draft } from '../draft.ts';
import { startMove, restartMove, haveDisksChanged } from '../move/begin.ts';
import { endMove, findMoveResult, findGraceMs } from '../move/end.ts';
import type { MoveDeps } from '../move/move-deps.ts';
import { findObstacle, findRetryMs, findTarget, findTargetObstacle } from '../move/obstacles.ts';
import { settled, type Step } from '../step.ts';
import { findDesiredMember, recordReachedMemberGroup } from './desired-member.ts';
import { clearStaleSpareDisk, swapRootAndSpareDisk } from './pool-change.ts';

const capacityRecheckMs = 30_000;
const queueRecheckMs = 1_000;

/**
 * Begins, hands over and ends moves; the two hosts write the phases in between (see `movePhases`). It is the first step: an
 * instance that was stopped for a move must not stay stopped because something else is wrong with it.
 */
export const moveStep: Step<Draft<Instance>, MoveDeps> = {
  run(draft, deps) {
    const { status } = draft;
    if (status.move !== undefined) advance(draft, status.move, deps);
    clearStaleSpareDisk(status, (name) => deps.getMember(name) !== undefined);
    recordReachedMemberGroup(draft, deps.getMember);
    const to =
      status.move === undefined && findRetryMs(draft, deps) === 0 ? findTarget(draft, deps) : undefined;
    if (typeof to === 'string') {
      deps.assume(keyOf(draft), to);
      startMove(draft, { to, reason: 'Requested' }, deps);
    }
    return settled;
  },
};

/** The last step. Schedules a recheck, because no event signals that the delay is over or that the target has capacity. */
export const retryMoveStep: Step<Draft<Instance>, MoveDeps> = {
  run(draft, deps) {
    const { move: current } = draft.status;
    if (current !== undefined && current.reason !== 'Requested' && isMoveWaitingForClaim(current))
      return { kind: 'waiting', reason: 'Moving', message: '', recheckMs: queueRecheckMs };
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

function advance(draft: Draft<Instance>, current: Move, deps: MoveDeps): void {
  const { status } = draft;
  const ending = findMoveResult(draft, current, deps);
  if (ending !== undefined) {
    endMove(draft, current, ending, deps);
    return;
  }
  if (isHandedOver(current)) return;
  const { to, phase = 'Pending', reason } = current;
  // After the copy, only the target is checked: the source has done its part, and starts nothing without
  // confirming the placement.
  const obstacle = phase === 'Copied' ? findTargetObstacle(draft, to, deps) : findObstacle(draft, to, deps);
  if (obstacle?.kind === 'claim') {
    const { startedAt = formatTimestamp(deps.nowMs()) } = current;
    status.move = enterPhase('controller', { ...current, startedAt }, 'Pending', obstacle.message);
  } else if (obstacle?.kind === 'outage' && reason === 'Requested') {
    // A requested move waits out the outage: the instance runs again, and the copied data is kept. A controller's move fails
    // instead, so that the controller can choose another member.
    status.move = enterPhase('controller', current, 'Pending', obstacle.message);
  } else if (obstacle !== undefined)
    endMove(draft, current, { result: 'Failed', message: obstacle.message }, deps);
  else if (phase === 'Pending') startMove(draft, current, deps);
  else if (haveDisksChanged(draft, current, deps)) restartMove(draft, current, deps);
  else if (phase === 'Copied') handOver(draft, current, deps);
}

function handOver({ status }: Draft<Instance>, current: Move, deps: MoveDeps): void {
  const { to } = current;
  // In a live move the source never reports a stop, so reset the conditions that later signal the start on the target.
  if (current.live === true)
    status.conditions = status.conditions?.map((known) =>
      ['Ready', 'Running', 'Serving'].includes(known.type)
        ? {
            ...known,
            status: 'False',
            reason: 'Moving',
            message: `moving live to member ${to}`,
            lastTransitionTime: formatTimestamp(deps.nowMs()),
          }
        : known,
    );
  // Drop a standby copy on the source: healing has turned it into the instance's disk, and after the move its record would look
  // like a valid copy on another member.
  if (locateStandbyCopy(status.standby)?.member === status.member) delete status.standby;
  if (current.pool !== undefined) swapRootAndSpareDisk(status, to, current.pool);
  status.member = to;
  status.epoch = (status.epoch ?? 0) + 1;
  if (status.runLease !== undefined) status.runLease = { epoch: status.epoch, unclaimed: true };
  status.move = {
    ...enterPhase('controller', current, 'Starting'),
    handedOverAt: formatTimestamp(deps.nowMs()),
  };
}
