import { isDeepStrictEqual } from 'node:util';
import { configMaps, secrets } from '../../api/builtin.ts';
import type { Effect } from '../../api/plan.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import {
  resolveEnvAndFileInputs,
  type ResolvedInputs,
} from '../../hostagent/instance/inputs/resolve-inputs.ts';
import type { HostInstanceView } from './host-instance-view.ts';

/** Returns the values that the instance gets from the Secrets and ConfigMaps of this view. */
export function readSecretAndConfigMapValues(
  { instance, expanded }: HostInstanceView,
  view: StoreView,
): ResolvedInputs {
  return resolveEnvAndFileInputs(expanded, ({ kind, name }) => {
    const place = { ...instance.metadata, name };
    return kind === 'Secret' ? view.get(secrets, place) : view.get(configMaps, place);
  });
}

export function findInputProblem({ problem }: ResolvedInputs): Effect | undefined {
  return problem && { type: 'Blocked', message: problem.message };
}

export function listNewInputProblems(before: ResolvedInputs, after: ResolvedInputs): readonly Effect[] {
  const problem = before.problem === undefined ? findInputProblem(after) : undefined;
  return problem === undefined ? [] : [problem];
}

/**
 * Compares an instance's inputs before and after. Both are resolved from the same spec, so that only changes of the
 * Secrets and ConfigMaps count.
 */
export function compareInputs(
  { values: before }: ResolvedInputs,
  { values: after }: ResolvedInputs,
  host: HostInstanceView,
): readonly Effect[] {
  if (!host.isWantedUp) return [];
  const effects: Effect[] = [];
  // The init of a VM never gets the environment; only exec does.
  const hasOtherEnvironment =
    host.expanded.isMachine !== true && !isDeepStrictEqual(before.environment, after.environment);
  if (hasOtherEnvironment)
    effects.push({ type: 'NeedsRestart', message: 'takes effect at the next start: the values of env' });
  if (!isDeepStrictEqual(before.directories, after.directories))
    effects.push({ type: 'Change', message: 'its files are updated' });
  return effects;
}
