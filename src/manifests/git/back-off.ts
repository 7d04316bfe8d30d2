import type { Clock } from '../../base/clock.ts';
import { spareContestedFields } from '../fights/spare-contested-fields.ts';
import { applyPlannedObject, findCachedApplyResult, type ApplyDeps } from './apply-objects.ts';
import { gitFieldManager } from './find-drift.ts';
import type { PlannedObject } from './plan-commit.ts';
import type { EnforcedCommit, RepositoryState } from './repository-state.ts';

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
