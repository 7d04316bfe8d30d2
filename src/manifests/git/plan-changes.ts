import {
  describeEffect,
  effectLabels,
  listEffectsBySeverity,
  plans,
  type EffectType,
  type Plan,
  type PlanChange,
  type PlanSpec,
} from '../../api/plan.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { describeRef } from '../object-ref.ts';
import { gitFieldManager } from './find-drift.ts';

const maxLines = 50;
export const longestLine = 400;
/**
 * Matches the undo deadline in a plan's message. The status omits the deadline, because it would change on every sync, and
 * the retention begins only when the change is applied.
 */
const undoDeadline = /, until [\d:T-]+Z/;

/** Asks the API what these changes would do if a repository sent them. */
export async function planChanges(
  accountApi: Pick<ClusterApi, 'create'>,
  changes: readonly PlanChange[],
  signal: AbortSignal,
): Promise<Plan> {
  const spec: PlanSpec = { changes, serverSide: { fieldManager: gitFieldManager, force: true } };
  const request = { apiVersion: plans.apiVersion, kind: plans.kind, metadata: { name: 'commit' }, spec };
  return (await accountApi.create(plans, request, signal)) as unknown as Plan; // the response is a Plan
}

export interface ListedEffect {
  readonly object: string;
  readonly type: EffectType;
  readonly message: string;
}

export function listEffects(plan: Plan): ListedEffect[] {
  return listEffectsBySeverity(plan)
    .slice(0, maxLines)
    .map(({ object, effect }) => ({
      object: sanitizeAndTruncateLine(describeRef(object), longestLine),
      type: effect.type,
      message: sanitizeAndTruncateLine(describeEffect(effect).replace(undoDeadline, ''), longestLine),
    }));
}

export function listLines(plan: Plan): string[] {
  return listEffects(plan).map(({ object, type, message }) =>
    sanitizeAndTruncateLine(`${object}: ${effectLabels[type]}: ${message}`, longestLine),
  );
}
