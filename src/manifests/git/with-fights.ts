import { contestedCondition } from '../../api/cluster/git.ts';
import type { ConditionText } from '../../api/conditions.ts';
import { describeFight } from '../fights/describe-fight.ts';
import type { SyncReport } from './describe-status.ts';
import type { RepositoryState } from './repository-state.ts';

const maxListed = 50;
const maxDescribed = 5;

/** Adds the fights to a report. They also show in `Ready`, which is all that most clients read. */
export function withFights(report: SyncReport, { fights, repository }: RepositoryState): SyncReport {
  const all = fights
    .list()
    .map(([, fight]) => fight)
    // `Ready` has space for one, and a fight with another writer matters more than a short-lived instance.
    .toSorted((left, right) => Number(left.ephemeral ?? false) - Number(right.ephemeral ?? false));
  const fields = { ...report.fields, contested: all.length === 0 ? undefined : all.slice(0, maxListed) };
  if (all.length === 0) return { ...report, fields };
  const { namespace = '', name } = repository.metadata;
  const more = all.length > maxDescribed ? [`and ${all.length - maxDescribed} more`] : [];
  const lines = all
    .slice(0, maxDescribed)
    .map((one) => describeFight(one, `GitRepository ${namespace}/${name}`));
  const contested: ConditionText = {
    status: 'True',
    reason: 'BackingOff',
    message: [...lines, ...more].join('\n'),
  };
  const summary = `${lines[0] ?? ''}${all.length > 1 ? ` (and ${all.length - 1} more)` : ''}`;
  const ready: ConditionText | undefined =
    report.ready?.status === 'True'
      ? { status: 'False', reason: contestedCondition, message: summary, isStalled: true }
      : report.ready && { ...report.ready, message: `${report.ready.message}; ${summary}` };
  const isDiffering = all.some(({ nextRevertAt }) => nextRevertAt !== undefined);
  const drifted: ConditionText | undefined =
    isDiffering && report.drifted?.status === 'False'
      ? { status: 'True', reason: contestedCondition, message: summary }
      : report.drifted;
  return { ...report, fields, ready, contested, ...(drifted && { drifted }) };
}
