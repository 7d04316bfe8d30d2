import { ignoreReasons } from '../../api/api-error.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import { isOutdated, reportCondition } from '../../api/report-condition.ts';
import { instances, instanceSets } from '../../api/generated/resources.ts';
import { survivableCondition } from '../../api/healing/survivable.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { isSameMessage } from '../../api/shown-text.ts';
import { evaluateSurvival, isInstanceSet, type Workload } from '../../reconcilers/healing/survival.ts';
import type { Informer } from '../../runtime/informer.ts';
import { mergeKeys, relatedKeys } from '../../runtime/key-stream.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft } from '../commit-draft.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import { listWorkloads, gatherHealingInputs } from '../views/failure-view.ts';
import type { ClusterView } from '../views/cluster-view.ts';
import { runForEach } from '../../base/run-for-each.ts';

type Subject = Workload['object'];

const name = 'survival';
const deadlineMs = 120_000;
const minQuietMs = 1_000;
// Polls for what causes no event here, such as a change of a profile or a pool.
const resyncMs = 60_000;

/** Reports the condition `Survivable`. One pass covers all workloads, because they compete for the same spare capacity. */
export function createSurvivalController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { informers } = clusterView;
  const { clock } = tools;
  const deps = gatherHealingInputs(clusterView, clock);
  const last = { hasSubjects: false, tookMs: 0 };

  async function handle(_key: string, signal: AbortSignal): Promise<WorkResult | undefined> {
    const startMs = clock.monotonicMs();
    const subjects = [...informers.instances.list(), ...informers.instanceSets.list()].filter(isConcerned);
    last.hasSubjects = subjects.length > 0;
    if (!last.hasSubjects) return undefined;
    const verdicts = await evaluateSurvival(listWorkloads(clusterView), deps, () => clock.sleep(1, signal));
    last.tookMs = clock.monotonicMs() - startMs;
    const byObject = new Map([...verdicts].map(([{ object }, verdict]) => [object, verdict]));
    await runForEach(subjects, (subject) => report(tools, subject, byObject.get(subject), signal), signal);
    return { recheckMs: resyncMs };
  }

  // Wait 20 times as long as the last pass took, so that passes use at most a twentieth of the leader's time.
  const window = { clock, quietMs: () => Math.max(minQuietMs, 20 * last.tookMs) };
  const follow = <T extends KubernetesObject>(
    informer: Informer<T>,
    isNews: (object: T) => boolean = () => false,
  ) =>
    relatedKeys(
      informer,
      ({ after }) => (last.hasSubjects || (after && isNews(after)) ? [name] : []),
      window,
    );
  const keys = mergeKeys(
    follow(informers.instances, isConcerned),
    follow(informers.instanceSets, isConcerned),
    follow(informers.members),
    follow(informers.clusters),
    follow(informers.images),
  );
  return createKeyedController(tools, { name, deadlineMs, keys, initialKeys: [name], handle, workers: 1 });
}

function isConcerned({ spec, status }: Subject): boolean {
  return (spec.mustSurvive ?? findCondition(status, survivableCondition)) !== undefined;
}

async function report(
  { clock, clusterApi, events }: ControllerTools,
  stored: Subject,
  verdict: ConditionText | undefined,
  signal: AbortSignal,
): Promise<void> {
  const before = findCondition(stored.status, survivableCondition);
  const isSame = before?.status === verdict?.status && isSameMessage(before?.message, verdict?.message);
  if (isSame && !isOutdated(stored.metadata, before)) return;
  const status = structuredClone(stored.status ?? {});
  if (verdict === undefined)
    status.conditions = status.conditions?.filter(({ type }) => type !== survivableCondition);
  else reportCondition(stored.metadata, status, survivableCondition, verdict, clock.now());
  const resource: Resource<KubernetesObject> = isInstanceSet(stored) ? instanceSets : instances;
  const draft = { ...stored, status };
  // A write conflict is ignored, because the conflicting change triggers another pass.
  const written = await commitDraft(clusterApi, { resource, stored, draft }, signal).catch(
    ignoreReasons('Conflict', 'NotFound'),
  );
  if (written !== undefined && verdict?.status === 'False' && before?.status === 'True')
    events.record(stored, 'Warning', verdict.reason, verdict.message);
}
