import { describeCommit } from '../../api/cluster/git.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import { describeRef, formatRef, refOf } from '../object-ref.ts';
import { formatBriefly } from '../problems-condition.ts';
import type { JudgePruning } from '../prune-judge.ts';
import { isWaiting } from '../prune-objects.ts';
import type { ApplyDeps } from './apply-objects.ts';
import { listObjectsToEnforce } from './back-off.ts';
import { ErasureGuard } from './erasure-guard.ts';
import { describeDrift, type Drift } from './find-drift.ts';
import { sourceAnnotationPrefixOf } from './plan-commit.ts';
import { pruneCommit } from './prune-commit.ts';
import type { EnforcedCommit, RepositoryState } from './repository-state.ts';
import { describeWithheld } from './withhold-erasures.ts';

interface EnforceDeps extends ApplyDeps {
  readonly clusterApi: ClusterApi;
  readonly judgePruning: JudgePruning;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface GuardedDeps extends EnforceDeps {
  readonly guard: ErasureGuard;
}

// A change of these affects instances without changing their generation, so no status shows that it has been seen.
const inputKinds = ['ConfigMap', 'Profile', 'Secret'];
const settlingMs = 3_000;
const maxNamed = 5;
// The number of Warnings is limited, to leave enough of the repository's Event budget for the commit's own Event.
const maxWarnings = 10;

/** Applies the commit or checks for drift from it, and then prunes. Returns the problems. */
export async function enforceCommit(
  deps: EnforceDeps,
  state: RepositoryState,
  kept: EnforcedCommit,
  signal: AbortSignal,
): Promise<readonly Diagnostic[]> {
  const guard = new ErasureGuard(deps, state, kept);
  const problems = await applyAndPrune({ ...deps, guard }, state, kept, signal);
  for (const [key, one] of guard.withheld) {
    if (one.cause !== 'awaitsFetch' && one.cause !== state.withheld.get(key)?.cause)
      deps.events.record(state.repository, 'Warning', 'ErasureWithheld', describeWithheld(one));
  }
  state.withheld = guard.withheld;
  if (!guard.withheld.values().some(({ cause }) => cause === 'awaitsFetch')) state.fights.endRequest();
  return problems;
}

async function applyAndPrune(
  deps: GuardedDeps,
  state: RepositoryState,
  kept: EnforcedCommit,
  signal: AbortSignal,
): Promise<readonly Diagnostic[]> {
  const { guard } = deps;
  const { repository, fetched } = state;
  const { plan, stored, done, isApplied } = kept;
  const { commit } = stored.content;
  const isDryRun = isApplied && repository.spec.drift === 'Report';
  const found = (drift: Drift, about: KubernetesObject): void => {
    if (!isApplied) done[drift.fields === undefined ? 'created' : 'changed'].push(drift.object);
    else if (!isDryRun) state.healedAtMs = deps.clock.monotonicMs();
    if (!isApplied && drift.fields !== undefined && inputKinds.includes(about.kind))
      state.settlesAtMs = deps.clock.monotonicMs() + settlingMs;
    if (!isDryRun) state.fights.noteWrite(formatRef(refOf(about)), drift, about);
    reportObject(deps, state, kept, { drift, about });
  };
  const objects = await listObjectsToEnforce(deps, state, kept, signal);
  const problems = [...plan.problems, ...(await guard.apply(objects, { isDryRun, found }, signal))];
  const isComplete = isApplied || problems.length + guard.withheld.size === 0;
  // A later release may be unable to parse a stored file. Its objects must not be pruned because of that.
  if (plan.problems.length > 0) return problems;
  if (isApplied && !isPruningDue(state, kept)) return problems;

  // Also after a problem: an object that cannot be applied must not delay a revocation.
  const pruning = await pruneCommit(deps, repository, kept, signal);
  kept.pruning = { ...pruning, after: fetched };
  kept.isApplied = isComplete;
  const isNew = isComplete && !isApplied;
  for (const warning of isNew ? plan.warnings.slice(0, maxWarnings) : [])
    deps.events.record(repository, 'Warning', 'ManifestWarning', formatBriefly(warning));
  const deeds = describeDeeds({ ...(isNew && done), deleted: pruning.deleted.map(describeRef) });
  if (deeds !== '') {
    deps.events.record(repository, 'Normal', 'Applied', `${describeCommit(commit)}: ${deeds}`);
    deps.logger.info(
      { repository: sourceAnnotationPrefixOf(repository), commit: commit.id, deeds },
      'applied a commit',
    );
  }
  return [...problems, ...pruning.problems];
}

function isPruningDue({ fetched, withheld }: RepositoryState, { pruning }: EnforcedCommit): boolean {
  if (pruning === undefined || pruning.after !== fetched || pruning.problems.length > 0) return true;
  return isWaiting(pruning) || withheld.values().some(({ action }) => action === 'Delete');
}

/** Records the Event on the object itself, where a user whose change was reverted looks first. */
function reportObject(
  { events }: EnforceDeps,
  { repository: { metadata, spec } }: RepositoryState,
  { isApplied, stored }: EnforcedCommit,
  { drift, about }: { readonly drift: Drift; readonly about: KubernetesObject },
): void {
  const keeper = `GitRepository ${metadata.namespace ?? ''}/${metadata.name}`;
  const { fields, managers } = drift;
  if (isApplied) {
    const [reason, deed] =
      spec.drift === 'Report' ? ['Drifted', 'says otherwise'] : ['DriftHealed', 'has reverted it'];
    events.record(about, 'Warning', reason, `${drift.object} ${describeDrift(drift)}; ${keeper} ${deed}`);
  } else if (fields !== undefined) {
    const taken = managers === undefined ? '' : `, overruling ${managers.join(', ')}`;
    events.record(
      about,
      'Normal',
      'Applied',
      `${keeper}, ${describeCommit(stored.content.commit)}: changed ${fields.join(', ')}${taken}`,
    );
  }
}

function describeDeeds(deeds: Readonly<Record<string, readonly string[]>>): string {
  const describe = ([deed, objects]: readonly [string, readonly string[]]): string => {
    const more = objects.length > maxNamed ? ` and ${objects.length - maxNamed} more` : '';
    return `${deed} ${objects.slice(0, maxNamed).join(', ')}${more}`;
  };
  return Object.entries(deeds)
    .filter(([, objects]) => objects.length > 0)
    .map(describe)
    .join('; ');
}
