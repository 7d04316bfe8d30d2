import { gitRepositoryLabel, healthyCondition } from '../../../src/api/cluster/git.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { judgeHealth } from '../../../src/api/judge-health.ts';
import { describeRef, refOf } from '../../../src/manifests/object-ref.ts';
import type { Observer } from '../record/observer.ts';
import type { Violation } from '../record/recording.ts';

/** Guarantee 3, for a cluster at rest: a repository names each of its workloads that is not Ready, and none that has recovered. */
export function checkHealth(observer: Observer): readonly Omit<Violation, 'guarantee'>[] {
  const workloads = [...observer.list(kinds.instances), ...observer.list(kinds.instanceSets)];
  return observer.list(kinds.gitRepositories).flatMap(({ metadata: { name }, status }) => {
    const healthy = findCondition(status, healthyCondition);
    if (healthy === undefined || healthy.status === 'Unknown' || !isTrue(status, 'Ready')) return [];
    return workloads.flatMap((workload) => {
      const object = describeRef(refOf(workload));
      if (workload.metadata.labels?.[gitRepositoryLabel] !== name || status?.leftOver?.includes(object))
        return [];
      const isNamed = status?.unhealthy?.some((one) => one.object === object) === true;
      const isRight = isNamed
        ? judgeHealth(workload, Date.now()) !== undefined
        : isTrue(workload.status, 'Ready');
      const message = `GitRepository ${name} ${isNamed ? 'still names' : 'does not name'} ${object} as unhealthy`;
      return isRight ? [] : [{ rule: 'false health', message }];
    });
  });
}
