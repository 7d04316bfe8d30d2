import { serviceAccounts } from '../../api/builtin.ts';
import {
  contestedCondition,
  healthyCondition,
  syncRequestAnnotation,
  waitingForDependencyReason,
} from '../../api/cluster/git.ts';
import { suspendedByRestoreCondition } from '../../api/cluster/restored-repository.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { readyCondition, recheckStalledMs, reportCondition } from '../../api/report-condition.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { backoffMs, type Random } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import type { ClusterApiConnection } from '../../runtime/create-cluster-api.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { reportFindings } from '../problems-condition.ts';
import type { JudgePruning } from '../prune-judge.ts';
import { isWaiting } from '../prune-objects.ts';
import { withFights } from './with-fights.ts';
import {
  describeFetching,
  describeStatus,
  driftUncheckedCondition,
  wasSuspended,
  type SyncReport,
} from './describe-status.ts';
import { enforceCommit } from './enforce-commit.ts';
import { gitFieldManager } from './find-drift.ts';
import { createOwnerFinder } from './find-owner.ts';
import { recheckOverruled } from './overruled-objects.ts';
import { sourceAnnotationPrefixOf } from './plan-commit.ts';
import type { RepositoryState } from './repository-state.ts';
import { acceptFetchedCommit, followKeys, readRepositoryKeys } from './accept-fetched-commit.ts';
import { assessHealth, notObserved } from './assess-health.ts';
import type { ObjectWatches } from './watch-objects.ts';

export interface SyncRepositoryDeps {
  /** Authenticates as a controller. Never used to apply a repository's objects. */
  readonly clusterApi: ClusterApi;
  readonly connectAs: (user: string) => ClusterApiConnection;
  readonly watches: ObjectWatches;
  readonly judgePruning: JudgePruning;
  /** Takes the key of a repository. */
  readonly requestFetch: (key: string) => void;
  readonly isCircular: (object: KubernetesObject) => boolean;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

const fetchingHealth = notObserved('Fetching', 'the first fetch for this spec has not ended');
const backoff = { initialMs: 1_000, maxMs: 60_000 };

/** Runs one pass. It never waits for a Git server, so drift is reverted even while one hangs. */
export async function syncRepository(
  deps: SyncRepositoryDeps,
  state: RepositoryState,
  signal: AbortSignal,
): Promise<WorkResult> {
  const { clock, random } = deps;
  const beganAtMs = clock.monotonicMs();
  const { isTroubled, ...report } = await work(deps, state, signal);
  const stalledMs = await writeReport(deps, state.repository, withFights(report, state), signal);
  state.failures.passes = isTroubled ? state.failures.passes + 1 : 0;
  const { settlesAtMs = -Infinity } = state;
  const waits = [
    stalledMs,
    settlesAtMs > beganAtMs ? Math.max(1, settlesAtMs - clock.monotonicMs()) : undefined,
    state.fights.findRecheckMs(beganAtMs),
    isTroubled ? backoffMs(backoff, state.failures.passes, random) : undefined,
    state.refusal && Math.max(backoff.initialMs, state.refusal.retryAtMs - clock.monotonicMs()),
  ].filter((ms) => ms !== undefined);
  return waits.length === 0 ? {} : { recheckMs: Math.min(...waits) };
}

async function work(
  deps: SyncRepositoryDeps,
  state: RepositoryState,
  signal: AbortSignal,
): Promise<SyncReport & { readonly isTroubled: boolean }> {
  const { clusterApi, watches } = deps;
  const { repository, findings } = state;
  const { metadata, spec } = repository;
  const { namespace = '' } = metadata;
  const name = spec.serviceAccountName;
  const isSuspended = spec.suspend === true;
  // RoleBindings outlive their ServiceAccount, so its existence is checked: like its tokens, the sync ends with it.
  if (isSuspended || (await clusterApi.get(serviceAccounts, { namespace, name }, signal)) === undefined) {
    watches.follow(keyOf(repository), []);
    state.refusal = undefined;
    state.fights.clear();
    return describeRest(repository);
  }
  using accountApi = deps.connectAs(`system:serviceaccount:${namespace}:${name}`);
  const acting = {
    ...deps,
    accountApi,
    findings,
    keys: await readRepositoryKeys(clusterApi, repository, signal),
    findOwner: createOwnerFinder(clusterApi, sourceAnnotationPrefixOf(repository)),
  };
  const fetched = state.fetched?.generation === metadata.generation ? state.fetched : undefined;
  // After a suspension, revert nothing until the next fetch: manual changes may match commits that are not known yet.
  if (fetched === undefined && wasSuspended(repository))
    return { ready: describeFetching(spec), health: fetchingHealth, isTroubled: false };
  await followKeys(acting, state, signal);
  const earlierWait = state.refusal?.wait;
  state.refusal = fetched && (await acceptFetchedCommit(acting, state, fetched, signal));
  const { outOfStep, message } = state.refusal?.wait ?? {};
  if (outOfStep !== undefined && message !== earlierWait?.message)
    for (const one of [outOfStep, metadata.name]) deps.requestFetch(formatKey({ namespace, name: one }));
  const { kept } = state;
  const objects = kept?.plan.objects ?? [];
  watches.follow(keyOf(repository), objects);
  const keys = new Set(objects.map(({ key }) => key));
  for (const key of findings.keys()) if (!keys.has(key)) findings.delete(key);
  state.fights.retain(keys);
  await recheckOverruled(acting, objects, signal);
  const problems = kept === undefined ? [] : await enforceCommit(acting, state, kept, signal);
  if (state.withheld.values().some(({ seenAfterFetch }) => seenAfterFetch === state.fetchesBegun))
    deps.requestFetch(keyOf(repository));
  const isTroubled = problems.length > 0 || (kept?.pruning !== undefined && isWaiting(kept.pruning));
  const report = describeStatus(state, { fetched, problems });
  // A new spec may name other manifests, so the health of the former ones must not be reported for its generation.
  const isFetching = fetched === undefined && report.ready !== undefined;
  return {
    ...report,
    health: isFetching ? fetchingHealth : await assessHealth(acting, state, signal),
    isTroubled,
  };
}

function describeRest({ metadata, spec }: GitRepository): SyncReport & { readonly isTroubled: boolean } {
  const { serviceAccountName: name, suspend: isSuspended = false } = spec;
  const ready = isSuspended
    ? ({ status: 'True', reason: 'Suspended', message: 'nothing is fetched, applied or reverted' } as const)
    : ({
        status: 'False',
        reason: 'Misconfigured',
        message: `the ServiceAccount "${name}" does not exist`,
        isStalled: true,
      } as const);
  const fields = { syncRequest: metadata.annotations?.[syncRequestAnnotation] };
  return {
    ready,
    health: notObserved(ready.reason, isSuspended ? 'its objects are not watched' : ready.message),
    fields,
    ...(isSuspended && { drifted: driftUncheckedCondition }),
    isTroubled: !isSuspended,
  };
}

/** Writes the status. Returns when to recheck a failure that is not yet reported as `Stalled`. */
async function writeReport(
  { clusterApi, events, clock }: SyncRepositoryDeps,
  stored: GitRepository,
  { ready, drifted, health, contested, warnings, fields }: SyncReport,
  signal: AbortSignal,
): Promise<number | undefined> {
  const status = { ...structuredClone(stored.status), ...fields, unhealthy: health?.unhealthy };
  if (drifted !== undefined) reportCondition(stored.metadata, status, 'Drifted', drifted, clock.now());
  if (contested !== undefined)
    reportCondition(stored.metadata, status, contestedCondition, contested, clock.now());
  else status.conditions = status.conditions?.filter(({ type }) => type !== contestedCondition);
  if (stored.spec.suspend !== true)
    status.conditions = status.conditions?.filter(({ type }) => type !== suspendedByRestoreCondition);
  if (warnings !== undefined) reportFindings(status, { problems: [], warnings }, clock.now());
  const change = ready && reportCondition(stored.metadata, status, readyCondition, ready, clock.now());
  const healthChange =
    health && reportCondition(stored.metadata, status, healthyCondition, health.healthy, clock.now());
  const draft = { ...stored, status };
  await commit(
    clusterApi,
    { resource: gitRepositories, stored, draft, fieldManager: gitFieldManager },
    signal,
  );
  if (
    change?.after.status === 'False' &&
    !['Fetching', waitingForDependencyReason].includes(change.after.reason)
  ) {
    events.record(stored, 'Warning', change.after.reason, change.after.message);
  }
  // An object that is not applied has its Event already.
  if (
    healthChange?.after.reason === 'Failed' &&
    healthChange.before?.reason !== 'Failed' &&
    ready?.status === 'True'
  )
    events.record(stored, 'Warning', 'Unhealthy', healthChange.after.message);
  return ready && recheckStalledMs(ready, status);
}
