import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { cannotMoveReason, isHandedOver } from '../../api/placement/move.ts';

/** `Ready` means that the spec is applied, so an instance that was asked to move is not ready until it has arrived. */
export function describeMoving({ status }: Instance, ready: ConditionText): ConditionText {
  if (ready.status !== 'True') return ready;
  const move = status?.move;
  if (move?.reason === 'Requested' && !isHandedOver(move))
    return { status: 'False', reason: 'Moving', message: `moving to member ${move.to}` };
  const placed = findCondition(status, 'Placed');
  if (placed?.reason !== cannotMoveReason) return ready;
  return { status: 'False', reason: placed.reason, message: placed.message, isStalled: true };
}
