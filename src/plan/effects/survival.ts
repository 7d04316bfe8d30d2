import { setImmediate as letOthersWork } from 'node:timers/promises';
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { survivableCondition } from '../../api/healing/survivable.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import type { Clock } from '../../base/clock.ts';
import { gatherStandbyFacts } from '../../controllers/healing/standby.ts';
import { listWorkloads, gatherHealingInputs } from '../../controllers/views/failure-view.ts';
import { findSharedPool } from '../../controllers/views/shared-storage.ts';
import type { ClusterView } from '../../controllers/views/cluster-view.ts';
import { planStandby } from '../../reconcilers/healing/standby.ts';
import { evaluateSurvival } from '../../reconcilers/healing/survival.ts';
import type { Scenario } from '../scenario.ts';
import type { StoredInformer } from '../stored-informer.ts';

/** Records the workloads whose `spec.mustSurvive` is not met after the changes, unless it is not met now either. */
export async function forecastUnmetMustSurvive(
  scenario: Scenario,
  clusterView: ClusterView,
  cache: StoredInformer<Instance>,
  clock: Clock,
): Promise<void> {
  if (listWorkloads(clusterView).length === 0) return;
  for (const one of cache.list())
    if (one.status?.member !== undefined && scenario.isWritten(instances, one.metadata))
      cache.replace(assumeDisks(one, clusterView, clock.now()));
  const open = listWorkloads(clusterView).filter(
    ({ object }) => findCondition(object.status, survivableCondition)?.status !== 'False',
  );
  for (const [{ object }, { status, message }] of await evaluateSurvival(
    open,
    gatherHealingInputs(clusterView, clock),
    letOthersWork,
  ))
    if (status === 'False')
      scenario.note(object, { type: 'AtRisk', message: `it would not survive: ${message}` });
}

/** Gives an instance the disk and the standby copy that it gets if its members succeed. */
function assumeDisks(instance: Instance, clusterView: ClusterView, nowMs: number): Instance {
  const pool = findRootDisk(clusterView.references.devicesOf(instance))?.pool;
  const sharedPool = findSharedPool(clusterView.informers, pool)?.metadata.name;
  const status =
    instance.status?.imageDigest === undefined
      ? { ...instance.status, imageDigest: '', sharedPool }
      : instance.status;
  const { standby } = planStandby({ ...instance, status }, gatherStandbyFacts(clusterView, instance, nowMs));
  const copied =
    standby?.next === undefined
      ? standby
      : { ...standby, copy: standby.next, next: undefined, former: undefined };
  return { ...instance, status: { ...status, standby: copied } };
}
