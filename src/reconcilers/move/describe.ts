import type { Instance } from '../../api/generated/instance.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';
import type { Draft } from '../draft.ts';
import type { Outcome, Step } from '../step.ts';
import { findDesiredMember, recordReachedMemberGroup } from '../instance/desired-member.ts';
import type { MoveDeps } from './move-deps.ts';
import { findTarget, retryMs } from './obstacles.ts';

/** Extends the placement step so that its condition also reports where the instance is moving, or why it cannot move. */
export function withMoveProgress<Deps>(
  placement: Step<Draft<Instance>, Deps>,
): Step<Draft<Instance>, Deps & MoveDeps> {
  return {
    ...placement,
    async run(draft, deps, signal) {
      const outcome = await placement.run(draft, deps, signal);
      // The instance may have been placed in this same pass.
      recordReachedMemberGroup(draft, deps.getMember);
      return describeMove(draft, deps) ?? outcome;
    },
  };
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
    : say(
        kind === 'claim' ? 'MoveQueued' : 'MoveWaits',
        `on member ${member} until it can move to ${to}: ${message}`,
      );
}
