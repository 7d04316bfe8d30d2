import { isApiError } from '../../api/api-error.ts';
import { progressingReason } from '../../api/cluster/git.ts';
import type { ConditionText } from '../../api/conditions.ts';
import type { GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import { judgeHealth, type HealthProblem } from '../../api/judge-health.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { describeRef, refOf } from '../object-ref.ts';
import { summarizeFindings } from '../problems-condition.ts';
import type { ApplyDeps } from './apply-objects.ts';
import type { PlannedObject } from './plan-commit.ts';
import type { RepositoryState } from './repository-state.ts';

export interface HealthReport {
  readonly healthy: ConditionText;
  readonly unhealthy?: GitRepositoryStatus['unhealthy'];
}

interface HealthDeps extends Pick<ApplyDeps, 'accountApi' | 'watches'> {
  readonly clock: Clock;
  /** Whether the object is a repository that waits for this one, or this one itself. Judging it would be circular. */
  readonly isCircular: (object: KubernetesObject) => boolean;
}

const maxListed = 50;
const maxNamed = 5;
const longestMessage = 400;

/** Judges the objects of the enforced commit, after a pass has applied them. */
export async function assessHealth(
  deps: HealthDeps,
  state: RepositoryState,
  signal: AbortSignal,
): Promise<HealthReport> {
  const { kept } = state;
  if (kept === undefined) return notObserved('NothingApplied', 'no commit is applied yet');
  const { objects, problems } = kept.plan;
  if (problems.length > 0)
    return { healthy: { status: 'False', reason: 'Failed', message: summarizeFindings(problems) } };
  const found = objects
    .flatMap((planned) => {
      const problem = judgeObject(deps, state, planned);
      return problem === undefined ? [] : [{ planned, ...problem }];
    })
    .toSorted((left, right) => Number(right.reason === 'Failed') - Number(left.reason === 'Failed'));
  const unhealthy = [];
  for (const { planned, reason, message } of found.slice(0, maxListed)) {
    const shown = (await mayRead(deps, planned, signal)) ? message : 'the ServiceAccount may not read it';
    const object = describeRef(refOf(planned.object));
    unhealthy.push({
      object,
      reason,
      message: sanitizeAndTruncateLine(shown.replaceAll('\n', '; '), longestMessage),
    });
  }
  const [first] = unhealthy;
  if (first === undefined && deps.clock.monotonicMs() < (state.settlesAtMs ?? -Infinity)) {
    const message = 'instances have yet to report on a changed Secret, ConfigMap or Profile';
    return { healthy: { status: 'False', reason: progressingReason, message } };
  }
  if (first === undefined)
    return {
      healthy: { status: 'True', reason: 'Healthy', message: 'every object has reached its desired state' },
    };
  const lines = unhealthy.slice(0, maxNamed).map(({ object, message }) => `${object}: ${message}`);
  const more = found.length > lines.length ? [`and ${found.length - lines.length} more`] : [];
  const reason = first.reason === 'Failed' ? 'Failed' : progressingReason;
  return { healthy: { status: 'False', reason, message: [...lines, ...more].join('\n') }, unhealthy };
}

export function notObserved(reason: string, message: string): HealthReport {
  return { healthy: { status: 'Unknown', reason, message } };
}

function judgeObject(
  { watches, clock, isCircular }: HealthDeps,
  { findings, fights, kept }: RepositoryState,
  planned: PlannedObject,
): HealthProblem | undefined {
  const finding = findings.get(planned.key);
  if (finding?.skipped !== undefined) {
    const { reason, message } = finding.skipped;
    // Any other skipped object is one that Muster has deleted on purpose.
    return reason === 'AwaitsReplica' ? { reason: 'Progressing', message } : undefined;
  }
  if (finding === undefined || (kept?.isApplied !== true && finding.drift !== undefined))
    return { reason: 'Failed', message: 'it is not applied' };
  const watched = watches.get(planned);
  // While a recreation backs off, the result of the last apply says nothing about the present.
  const live = fights.mayBackOff(planned.key) ? watched : findNewer(watched, finding.live);
  if (live === undefined) return { reason: 'Failed', message: 'it does not exist' };
  return isCircular(live) ? undefined : judgeHealth(live, clock.now());
}

/** The watch may not have seen this pass's own write yet, and would then show the health of the previous commit. */
function findNewer(
  watched: KubernetesObject | undefined,
  applied: KubernetesObject | undefined,
): KubernetesObject | undefined {
  if (watched === undefined || applied === undefined) return applied;
  return Number(watched.metadata.resourceVersion) > Number(applied.metadata.resourceVersion)
    ? watched
    : applied;
}

/** The watch has a controller's permissions, which must not outlast those of the repository. */
async function mayRead(
  { accountApi }: HealthDeps,
  { resource, object }: PlannedObject,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await accountApi.get(resource, object.metadata, signal);
    return true;
  } catch (error) {
    if (!isApiError(error, 'Forbidden')) throw error;
    return false;
  }
}
