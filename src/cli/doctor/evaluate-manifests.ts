import { contestedCondition } from '../../api/cluster/git.ts';
import { findOwnWrite } from '../../api/declared/overruled.ts';
import { awaitsReplicaCause } from '../../api/declared/refusals.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import type { Member } from '../../api/generated/member.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { ObjectWithConditions } from '../../api/conditions.ts';
import { warning, type Finding } from './finding.ts';

/** Reports a fight between another writer and a directory of `musterd run --manifests`. */
export function evaluateManifests({ metadata: { name }, status }: Member): readonly Finding[] {
  const fight = status?.conditions?.find(({ reason }) => reason === contestedCondition);
  return fight === undefined
    ? []
    : [warning(`member ${name}`, fight.message, 'kubectl events -n muster-system')];
}

/** Reports what a repository declares and does not get, if that stays so until a user edits the manifest. */
export function evaluateOverruled(object: ObjectWithConditions): readonly Finding[] {
  if (object.kind !== gitRepositories.kind) return [];
  const { metadata, status } = object as GitRepository; // by its kind
  const { name, namespace = '' } = metadata;
  const [first, ...others] = (status?.overruled ?? []).filter(
    ({ cause }) => cause !== awaitsReplicaCause && findOwnWrite(cause)?.while === undefined,
  );
  if (first === undefined) return [];
  const message = `${first.object}: ${first.message}${others.length > 0 ? ` (and ${others.length} more)` : ''}`;
  return [
    warning(`GitRepository ${namespace}/${name}`, message, `muster git status ${name} -n ${namespace}`),
  ];
}
