import {
  erasureWithheldReason,
  shortenCommit,
  type GitCommit,
  describeCommit,
} from '../../api/cluster/git.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { GitRepository, GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import { formatBriefly, summarizeFindings } from '../problems-condition.ts';
import type { HealthReport } from './assess-health.ts';
import type { WithheldErasure } from './erasure.ts';
import type { Drift } from './find-drift.ts';
import { listOverruled } from './overruled-objects.ts';
import type { LastFetchResult, CommitRejection, RepositoryState } from './repository-state.ts';
import { describeWithheld } from './withhold-erasures.ts';

export interface SyncPass {
  /** The fetch result for this generation. Absent while the fetch is in progress. */
  readonly fetched: LastFetchResult | undefined;
  /** The problems of the stored commit. */
  readonly problems: readonly Diagnostic[];
}

export interface SyncReport {
  /** The new `Ready` condition. If it is undefined, the condition is left unchanged. */
  readonly ready: ConditionText | undefined;
  readonly drifted?: ConditionText;
  readonly health?: HealthReport;
  /** If absent, the condition is removed. */
  readonly contested?: ConditionText;
  /** The warnings about the enforced commit. If absent, the condition is left unchanged. */
  readonly warnings?: readonly Diagnostic[];
  readonly fields?: Omit<GitRepositoryStatus, 'conditions'>;
}

const maxListed = 50;
const maxWithheld = 10;

/**
 * The `Drifted` condition from a suspension until the first fetch after the resume has ended. A new leader detects the
 * resume from this condition. `Ready` cannot serve for that, because a change of the spec resets it.
 */
export const driftUncheckedCondition: ConditionText = {
  status: 'Unknown',
  reason: 'Suspended',
  message: 'nothing is compared or reverted until the repository is resumed and a fetch has ended',
};

export function wasSuspended({ status }: GitRepository): boolean {
  return findCondition(status, 'Drifted')?.reason === driftUncheckedCondition.reason;
}

export function describeFetching({ url }: GitRepository['spec']): ConditionText {
  return { status: 'False', reason: 'Fetching', message: `asking ${url}` };
}

export function describeStatus(state: RepositoryState, pass: SyncPass): SyncReport {
  const { kept, findings, refusal } = state;
  const { fetched, problems } = pass;
  const drift = (kept?.plan.objects ?? []).flatMap(({ key }) => findings.get(key)?.drift ?? []);
  const withheld = [...state.withheld.values()];
  const drifted = withheld.length > 0 ? describeErasures(withheld) : describeDrifted(drift);
  // Acknowledge a sync request only after the fetch that decides whether the withheld, data-erasing writes may proceed.
  const isAwaiting = withheld.some(({ cause }) => cause === 'awaitsFetch');
  const ofKept = kept?.isApplied === true && {
    applied: { ...kept.stored.content.commit, path: kept.stored.path },
    objectCount: kept.plan.objects.length,
  };
  const ofPruning = kept?.pruning && {
    leftOver: firstOf(kept.pruning.reasons.map(({ object }) => object)),
    leftOverReasons: firstOf(kept.pruning.reasons),
  };
  const ofFetch = fetched && {
    ...(!isAwaiting && { syncRequest: fetched.syncRequest }),
    held: refusal?.hold,
    problems: firstOf([...(refusal?.problems ?? []), ...problems])?.map(formatBriefly),
  };
  return {
    ready: isAwaiting ? describeFetching(state.repository.spec) : describeReady(state, pass),
    drifted,
    warnings: kept?.plan.warnings ?? [],
    fields: {
      drift: firstOf(drift),
      overruled: firstOf(listOverruled(findings, kept?.plan.objects ?? [])),
      ...ofKept,
      ...ofPruning,
      ...ofFetch,
    },
  };
}

function describeErasures(withheld: readonly WithheldErasure[]): ConditionText {
  const more = withheld.length > maxWithheld ? [`and ${withheld.length - maxWithheld} more`] : [];
  const lines = [...withheld.slice(0, maxWithheld).map(describeWithheld), ...more];
  return { status: 'True', reason: erasureWithheldReason, message: lines.join('\n') };
}

function describeDrifted(drift: readonly Drift[]): ConditionText {
  const count = drift.length === 1 ? `${drift[0]?.object ?? ''} differs` : `${drift.length} objects differ`;
  return drift.length > 0
    ? { status: 'True', reason: 'ChangedByOthers', message: `${count} from the commit` }
    : { status: 'False', reason: 'NoneFound', message: '' };
}

function describeReady(
  { repository, kept, refusal, withheld }: RepositoryState,
  { fetched, problems }: SyncPass,
): ConditionText | undefined {
  const commit = kept?.stored.content.commit;
  if (fetched === undefined) {
    // A new leader keeps the existing condition until its first fetch completes.
    const isSaid = repository.status?.observedGeneration === repository.metadata.generation;
    if (isSaid && findCondition(repository.status, 'Ready') !== undefined) return undefined;
    return describeFetching(repository.spec);
  }
  const meanwhile = commit === undefined ? '' : `; ${shortenCommit(commit.id)} stays applied`;
  const { error, content } = fetched;
  if (error !== undefined) {
    const { reason, message } = error;
    return { status: 'False', reason, message: message + meanwhile, isStalled: reason !== 'FetchFailed' };
  }
  if (refusal !== undefined && content !== undefined)
    return describeRefusal(refusal, content.commit, meanwhile);
  if (commit === undefined) return undefined;
  const [unapplied] = kept?.isApplied === true ? [] : withheld.values();
  const cause = problems.length > 0 ? summarizeFindings(problems) : unapplied && describeWithheld(unapplied);
  if (cause === undefined) return { status: 'True', reason: 'Applied', message: describeCommit(commit) };
  const message = `${shortenCommit(commit.id)} is partly applied: ${cause}`;
  return { status: 'False', reason: 'ApplyFailed', message, isStalled: true };
}

function describeRefusal(
  { hold, wait, problems }: CommitRejection,
  commit: GitCommit,
  meanwhile: string,
): ConditionText {
  if (wait !== undefined) {
    const message = `${describeCommit(commit)} waits for ${wait.message}${meanwhile}`;
    return { status: 'False', reason: wait.reason, message, isStalled: wait.reason === 'DependencyFailed' };
  }
  if (hold === undefined) {
    const message = `${describeCommit(commit)} is refused: ${summarizeFindings(problems)}${meanwhile}`;
    return { status: 'False', reason: 'CommitRefused', message, isStalled: true };
  }
  const message = `${describeCommit(commit)} waits for approval (${hold.summary})${meanwhile}`;
  return { status: 'False', reason: 'CommitHeld', message, isStalled: true };
}

function firstOf<T>(all: readonly T[]): T[] | undefined {
  return all.length === 0 ? undefined : all.slice(0, maxListed);
}
