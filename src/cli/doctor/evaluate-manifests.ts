import { contestedCondition } from '../../api/cluster/git.ts';
import type { Member } from '../../api/generated/member.ts';
import { warning, type Finding } from './finding.ts';

/** Reports a fight between another writer and a directory of `musterd run --manifests`. */
export function evaluateManifests({ metadata: { name }, status }: Member): readonly Finding[] {
  const fight = status?.conditions?.find(({ reason }) => reason === contestedCondition);
  return fight === undefined
    ? []
    : [warning(`member ${name}`, fight.message, 'kubectl events -n muster-system')];
}
