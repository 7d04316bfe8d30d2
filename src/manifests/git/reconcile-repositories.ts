import { syncRequestAnnotation, type GitFetcher } from '../../api/cluster/git.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { formatKey, keyOf, parseKey } from '../../api/resource.ts';
import { backoffMs } from '../../runtime/backoff.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { FightLedger } from '../fights/fight-ledger.ts';
import { fetchRepository } from './fetch-repository.ts';
import { leadsTo } from './find-dependency-wait.ts';
import type { RepositoryState } from './repository-state.ts';
import { readStoredCommit, deleteOrphanedRepoRecords } from './stored-commit.ts';
import { syncRepository, type SyncRepositoryDeps } from './sync-repository.ts';
import { prepareCommit, readRepositoryKeys } from './accept-fetched-commit.ts';
import { watchObjects, type ObjectChange } from './watch-objects.ts';

export interface RepositoriesDeps extends Omit<
  SyncRepositoryDeps,
  'isCircular' | 'requestFetch' | 'watches'
> {
  readonly git: GitFetcher;
}

const defaultIntervalSeconds = 60;
// After a revert, the next one is delayed, so that a fight with another program over an object stays slow.
const driftDelay = { usualMs: 100, afterHealingMs: 3_000 };
// Each new report is a write, and a rollout changes many objects.
const reportDelayMs = { health: 300, progress: 5_000 };
const sweepKey = '(records)';

/** Keeps all GitRepositories applied until the signal aborts. Runs on the leader. */
export async function reconcileRepositories(
  parentDeps: RepositoriesDeps,
  signal: AbortSignal,
): Promise<void> {
  const deps = { ...parentDeps, logger: parentDeps.logger.child({ part: 'git' }) };
  const { clusterApi, clock, random } = deps;
  const states = new Map<string, RepositoryState>();
  const common = { ...deps, workers: 2, spareWorkers: 4, deadlineMs: 600_000 };
  const passes = createWorkQueue({ ...common, name: 'git-apply', handle: pass });
  const fetches = createWorkQueue({ ...common, name: 'git-fetch', handle: fetch });
  const watches = watchObjects(deps, wake, signal);

  function wake(key: string, change: ObjectChange): void {
    const calmAtMs = (states.get(key)?.healedAtMs ?? -Infinity) + driftDelay.afterHealingMs;
    const leastMs = change === 'spec' ? driftDelay.usualMs : reportDelayMs[change];
    passes.addAfter(key, Math.max(leastMs, calmAtMs - clock.monotonicMs()));
  }

  async function pass(key: string, until: AbortSignal): Promise<WorkResult | undefined> {
    if (key === sweepKey) return deleteOrphanedRepoRecords(clusterApi, until).then(() => undefined);
    const repository = await clusterApi.get(gitRepositories, parseKey(key), until);
    const before = states.get(key)?.repository;
    const isGone = repository === undefined || repository.metadata.deletionTimestamp !== undefined;
    if (isGone || (before !== undefined && before.metadata.uid !== repository.metadata.uid)) {
      states.delete(key);
      watches.follow(key, []);
      passes.add(sweepKey);
    }
    if (isGone) return undefined;
    const state = states.get(key) ?? (await restoreState(deps, repository, until));
    states.set(key, Object.assign(state, { repository }));
    // The new spec may name another ServiceAccount, with other permissions.
    if (before?.metadata.generation !== repository.metadata.generation) state.findings.clear();
    if (isNews(before, repository)) fetches.add(key);
    const isCircular = (object: KubernetesObject): boolean =>
      isRepository(object) && leadsTo(keyOf(object), key, (one) => listAwaited(states.get(one)));
    const requestFetch = (one: string): void => fetches.add(one);
    return syncRepository({ ...deps, watches, requestFetch, isCircular }, state, until);
  }

  async function fetch(key: string, until: AbortSignal): Promise<WorkResult | undefined> {
    const state = states.get(key);
    if (state === undefined || state.repository.spec.suspend === true) return undefined;
    state.fetchesBegun += 1;
    state.fetched = await fetchRepository(deps, state, until);
    passes.add(key);
    const maxMs = (state.repository.spec.intervalSeconds ?? defaultIntervalSeconds) * 1_000;
    const { failures, fetched } = state;
    failures.fetches = fetched.error === undefined ? 0 : failures.fetches + 1;
    return {
      recheckMs:
        failures.fetches === 0 ? maxMs : backoffMs({ initialMs: 2_000, maxMs }, failures.fetches, random),
    };
  }

  const repositories = createInformer(gitRepositories, deps);
  repositories.subscribe(({ key, before, after }) => {
    if (after === undefined || isNews(before, after)) passes.add(key);
    for (const [other, { refusal, repository }] of states)
      if (refusal?.wait !== undefined && listDependencies(repository).includes(key)) wake(other, 'spec');
  });
  repositories.start(signal);
  passes.add(sweepKey);
  await Promise.all([passes.run(signal), fetches.run(signal)]);
}

function isRepository({ apiVersion, kind }: KubernetesObject): boolean {
  return apiVersion === gitRepositories.apiVersion && kind === gitRepositories.kind;
}

function listDependencies({ metadata: { namespace = '' }, spec }: GitRepository): readonly string[] {
  return (spec.dependsOn ?? []).map((name) => formatKey({ namespace, name }));
}

/** Returns the keys of the repositories that must be healthy before this one can be. */
function listAwaited(state: RepositoryState | undefined): readonly string[] {
  if (state === undefined) return [];
  const applied = (state.kept?.plan.objects ?? []).map(({ object }) => object).filter(isRepository);
  return [...listDependencies(state.repository), ...applied.map(keyOf)];
}

function isNews(before: GitRepository | undefined, after: GitRepository): boolean {
  const describe = ({ metadata: { uid, generation, annotations } }: GitRepository): string =>
    JSON.stringify([uid, generation, annotations?.[syncRequestAnnotation]]);
  return before === undefined || describe(before) !== describe(after);
}

async function restoreState(
  { clusterApi, clock }: RepositoriesDeps,
  repository: GitRepository,
  signal: AbortSignal,
): Promise<RepositoryState> {
  const stored = await readStoredCommit(clusterApi, repository, signal);
  const keys = await readRepositoryKeys(clusterApi, repository, signal);
  const kept = stored && (await prepareCommit({ clusterApi, keys }, repository, stored, signal));
  const { id, path } = repository.status?.applied ?? {};
  if (kept !== undefined) kept.isApplied = id === kept.stored.content.commit.id && path === kept.stored.path;
  const failures = { fetches: 0, passes: 0 };
  const fights = new FightLedger(clock);
  return { repository, kept, findings: new Map(), fights, withheld: new Map(), fetchesBegun: 0, failures };
}
