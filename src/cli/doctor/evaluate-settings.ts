import { settingsCondition, upgradePausedReason } from '../../api/cluster/settings-applied.ts';
import { findCondition, type ObjectWithConditions } from '../../api/conditions.ts';
import { failoverCondition } from '../../api/link/failover.ts';
import { warning, type Finding } from './finding.ts';

interface SettingFacts {
  readonly cluster: ObjectWithConditions | undefined;
  readonly members: readonly ObjectWithConditions[];
  readonly others: readonly ObjectWithConditions[];
}

/** Reports settings that are valid, but do not work. The Cluster's condition includes what its members report of it. */
export function evaluateSettings({ cluster, members, others }: SettingFacts): readonly Finding[] {
  return [cluster ?? [], members, others].flat().flatMap(({ kind, metadata: { name }, status }) => {
    const said = findCondition(status, kind === 'ClusterLink' ? failoverCondition : settingsCondition);
    // A paused upgrade has a finding of its own.
    if (said?.status !== 'False' || said.reason === upgradePausedReason) return [];
    const subject = { Cluster: 'settings', Member: `member ${name}` }[kind] ?? `${kind} ${name}`;
    return [warning(subject, said.message, `kubectl describe ${kind.toLowerCase()} ${name}`)];
  });
}
