import { contestedCondition } from '../../api/cluster/git.ts';
import type { ConditionText } from '../../api/conditions.ts';
import type { Clock } from '../../base/clock.ts';
import { describeFight } from '../fights/describe-fight.ts';
import { spareContestedFields } from '../fights/spare-contested-fields.ts';
import { applyPlannedObject, findCachedApplyResult, type ApplyDeps } from './apply-objects.ts';
import type { SyncReport } from './describe-status.ts';
import { gitFieldManager } from './find-drift.ts';
import type { PlannedObject } from './plan-commit.ts';
import type { EnforcedCommit, RepositoryState } from './repository-state.ts';

const maxListed = 50;
const maxDescribed = 5;

/** Returns the objects of the commit to enforce in this pass, without the fields and objects whose revert has to wait. */
export async function listObjectsToEnforce(
  deps: ApplyDeps & { readonly clock: Clock },
  state: RepositoryState,
  { plan, stored, isApplied }: EnforcedCommit,
  signal: AbortSignal,
): Promise<readonly PlannedObject[]> {
  const { fights, fetched, repository } = state;
  if (isApplied && repository.spec.drift === 'Report') fights.clear();
  fights.beginPass(JSON.stringify([stored.content.commit.id, stored.path, fetched?.syncRequest]));
  const objects: PlannedObject[] = [];
  for (const planned of plan.objects) {
    const { key } = planned;
    const known = fights.mayBackOff(key) ? findCachedApplyResult(deps, planned) : undefined;
    if (known !== undefined && known.drift === undefined) {
      fights.putOff(key, undefined);
      continue;
    }
    const object = await spareContestedFields(
      {
        fights,
        key,
        fieldManager: gitFieldManager,
        dryRun: (sent) => applyPlannedObject(deps, { ...planned, object: sent }, { isDryRun: true }, signal),
      },
      planned.object,
    );
    if (object !== undefined) objects.push({ ...planned, object });
    // Each write by the other side wakes the repository, so its passes are spaced as after a revert.
    if (object !== planned.object) state.healedAtMs = deps.clock.monotonicMs();
  }
  return objects;
}

/** Adds the fights to a report. They also show in `Ready`, which is all that most clients read. */
export function withFights(report: SyncReport, { fights, repository }: RepositoryState): SyncReport {
  const all = fights
    .list()
    .map(([, fight]) => fight)
    // `Ready` has space for one, and a fight with another writer matters more than a short-lived instance.
    .toSorted((left, right) => Number(left.ephemeral ?? false) - Number(right.ephemeral ?? false));
  const fields = { ...report.fields, contested: all.length === 0 ? undefined : all.slice(0, maxListed) };
  if (all.length === 0) return { ...report, fields };
  const { namespace = '', name } = repository.metadata;
  const more = all.length > maxDescribed ? [`and ${all.length - maxDescribed} more`] : [];
  const lines = all
    .slice(0, maxDescribed)
    .map((one) => describeFight(one, `GitRepository ${namespace}/${name}`));
  const contested: ConditionText = {
    status: 'True',
    reason: 'BackingOff',
    message: [...lines, ...more].join('\n'),
  };
  const summary = `${lines[0] ?? ''}${all.length > 1 ? ` (and ${all.length - 1} more)` : ''}`;
  const ready: ConditionText | undefined =
    report.ready?.status === 'True'
      ? { status: 'False', reason: contestedCondition, message: summary, isStalled: true }
      : report.ready && { ...report.ready, message: `${report.ready.message}; ${summary}` };
  const isDiffering = all.some(({ nextRevertAt }) => nextRevertAt !== undefined);
  const drifted: ConditionText | undefined =
    isDiffering && report.drifted?.status === 'False'
      ? { status: 'True', reason: contestedCondition, message: summary }
      : report.drifted;
  return { ...report, fields, ready, contested, ...(drifted && { drifted }) };
}
