import { isDeepStrictEqual } from 'node:util';
import {
  settingsCondition,
  withSettingProblems,
  type SettingProblem,
} from '../../api/cluster/settings-applied.ts';
import type { Cluster, ClusterSpec } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterGroups, clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { compilePlacementExpression } from '../../apiserver/cel/placement-expression.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import {
  findSettingProblems,
  isVirtualAddressUnheld,
  pickSettingInputs,
} from '../../reconcilers/cluster/find-setting-problems.ts';
import type { Random } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import type { Informer } from '../../runtime/informer.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';

export interface SettingsDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export type ProbedSettings = Pick<ClusterSpec, 'acme' | 'oidc' | 'ovn' | 'proxy'>;

interface ClusterSettingsDeps extends SettingsDeps {
  readonly informers: { readonly clusters: Informer<Cluster>; readonly members: Informer<Member> };
  readonly probe: (settings: ProbedSettings, signal: AbortSignal) => Promise<readonly SettingProblem[]>;
}

/** Servers, Secrets and hosts change without an event, so the checks repeat: soon while there is a problem. */
const recheckMs = { failing: 10_000, working: 60_000 };
export const settingsManager = 'muster-settings';

const hasOtherSettings = createChangePredicate(({ spec, status }: Cluster) => [spec, status?.upgrade]);
const hasOtherReport = createChangePredicate(pickSettingInputs);

/** Runs on the leader. Reports the settings of the Cluster that do not work, before anything depends on them. */
export async function checkClusterSettings(deps: ClusterSettingsDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, informers, store } = deps;
  let last: { settings: ProbedSettings; untilMs: number; problems: readonly SettingProblem[] } | undefined;
  let unheldSinceMs: number | undefined;

  async function probeIfDue({ acme, oidc, ovn, proxy }: ClusterSpec, until: AbortSignal) {
    const settings = { acme, oidc, ovn, proxy };
    if (
      last !== undefined &&
      isDeepStrictEqual(last.settings, settings) &&
      clock.monotonicMs() < last.untilMs
    )
      return last.problems;
    const problems = await deps.probe(settings, until);
    // Half of the interval, so that the next recheck is sure to probe again.
    last = { settings, problems, untilMs: clock.monotonicMs() + chooseRecheckMs(problems) / 2 };
    return problems;
  }

  async function handle(name: string, until: AbortSignal): Promise<WorkResult | undefined> {
    const before = informers.clusters.get(name);
    const probed = await probeIfDue(before?.spec ?? {}, until);
    const stored = informers.clusters.get(name);
    // A change during the probes has queued another pass.
    if (stored === undefined || stored.metadata.generation !== before?.metadata.generation) return undefined;
    const members = informers.members.list();
    const atMs = clock.monotonicMs();
    unheldSinceMs = isVirtualAddressUnheld(members) ? (unheldSinceMs ?? atMs) : undefined;
    const problems = findSettingProblems(stored, {
      probed,
      members,
      unheldMs: atMs - (unheldSinceMs ?? atMs),
      hasGroup: (group) => viewStore(store).get(clusterGroups, { name: group }) !== undefined,
      compile: compilePlacementExpression,
      nowMs: clock.now(),
    });
    const draft = withSettingProblems(stored, settingsCondition, problems, clock.now());
    await commit(clusterApi, { resource: clusters, stored, draft, fieldManager: settingsManager }, until);
    return { recheckMs: unheldSinceMs === undefined ? chooseRecheckMs(problems) : recheckMs.failing };
  }

  await raceWithAbort(Promise.all([informers.clusters.synced, informers.members.synced]), signal);
  const queue = createWorkQueue({
    ...deps,
    name: 'cluster settings',
    workers: 1,
    deadlineMs: 60_000,
    handle,
  });
  const wakeIf = (isRelevant: boolean): void => {
    if (isRelevant) queue.add(clusterName);
  };
  using subscriptions = new DisposableStack();
  subscriptions.defer(informers.clusters.subscribe((change) => wakeIf(hasOtherSettings(change))));
  subscriptions.defer(informers.members.subscribe((change) => wakeIf(hasOtherReport(change))));
  queue.add(clusterName);
  await queue.run(signal);
}

export function chooseRecheckMs(problems: readonly SettingProblem[]): number {
  return problems.length > 0 ? recheckMs.failing : recheckMs.working;
}
