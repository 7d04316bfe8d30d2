import { isApiError } from '../../api/api-error.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { User } from '../../apiserver/authn/user.ts';
import { describeRef, refOf } from '../../manifests/object-ref.ts';
import { listLaterEffects, unreadableObject, type PruneRequest } from '../../manifests/prune-judge.ts';
import type { Sandbox } from '../sandbox.ts';
import type { Scenario } from '../scenario.ts';
import { PruningJudgement } from './judge-pruning.ts';

interface PlanPruningDeps {
  readonly sandbox: Sandbox;
  readonly scenario: Scenario;
  readonly user: User;
  /** Plans the deletion. Resolves with whether it is accepted. */
  readonly remove: (object: KubernetesObject) => Promise<boolean>;
}

/** Prunes in the sandbox as a repository's sync would. Returns a warning for each object that is left over. */
export async function planRepositoryPruning(
  { sandbox, scenario, user, remove }: PlanPruningDeps,
  request: PruneRequest,
): Promise<readonly string[]> {
  const judge = new PruningJudgement(sandbox.store, request);
  const name = (other: KubernetesObject | undefined): string => {
    const resource = other && request.kinds.find(other);
    if (other === undefined || resource === undefined) return unreadableObject;
    try {
      sandbox.checkMayRead(user, resource, other.metadata);
      return describeRef(refOf(other));
    } catch (error) {
      if (!isApiError(error, 'Forbidden')) throw error;
      return unreadableObject;
    }
  };
  const warnings: string[] = [];
  for (const object of judge.objects) {
    const retention = judge.findRetention(object);
    if (retention !== undefined)
      warnings.push(
        `${describeRef(refOf(object))} is left over: ${retention.describe(name(retention.other))}`,
      );
    else if (!(await remove(object)))
      judge.keep(object, { reason: 'NotDeleted', describe: () => 'its deletion is refused' });
  }
  for (const { object, effect } of listLaterEffects(judge, request.before)) scenario.note(object, effect);
  return warnings;
}
