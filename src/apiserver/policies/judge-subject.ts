import type { ValidationAction } from '../../api/access/admission-policy.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { BoundPolicy } from './bound-policies.ts';
import { bindSubject, evaluatePolicy, type PolicyFailure, type RequestBudget } from './evaluate-policy.ts';
import { findParams } from './find-params.ts';
import { matchesResources } from './matches-resources.ts';
import type { PolicySubject } from './policy-subject.ts';

export interface JudgeDeps {
  readonly authorizer: Authorizer;
  readonly registry: KindRegistry;
  readonly store: StoreReader;
}

export interface BindingFailure extends PolicyFailure {
  readonly policy: string;
  /** Absent if the policy itself cannot work. */
  readonly binding?: string | undefined;
  readonly actions: readonly ValidationAction[];
}

export interface Judgement {
  readonly failures: readonly BindingFailure[];
  /** By `POLICY/KEY`. */
  readonly annotations: ReadonlyMap<string, string>;
}

/** Runs every binding that selects the write. */
export function judgeSubject(
  subject: PolicySubject,
  bound: readonly BoundPolicy[],
  deps: JudgeDeps,
  budget: RequestBudget,
): Judgement {
  const failures: BindingFailure[] = [];
  const annotations = new Map<string, string>();
  let values: ReturnType<typeof bindSubject> | undefined;
  for (const one of bound) {
    const { spec } = one.policy;
    const { policyName: policy, validationActions: actions, matchResources } = one.binding.spec;
    if (!matchesResources(spec.matchConstraints, subject) || !matchesResources(matchResources, subject))
      continue;
    const binding = one.binding.metadata.name;
    const found = findParams(one, subject.place.namespace, deps);
    if (found.problem !== undefined) {
      const message = `failed to configure ${found.isOfPolicy ? 'policy' : 'binding'}: ${found.problem}`;
      // As in Kubernetes, this denies whatever the binding's actions are.
      if (spec.failurePolicy !== 'Ignore')
        failures.push({
          policy,
          binding: found.isOfPolicy ? undefined : binding,
          actions: ['Deny'],
          message,
          index: 0,
        });
      continue;
    }
    for (const params of found.params) {
      const verdict = evaluatePolicy(
        one.policy,
        (values ??= bindSubject(subject, deps.authorizer)),
        params,
        budget,
      );
      for (const failure of verdict.failures) failures.push({ ...failure, policy, binding, actions });
      for (const [key, value] of verdict.annotations) {
        const earlier = annotations.get(`${policy}/${key}`)?.split(', ') ?? [];
        annotations.set(`${policy}/${key}`, [...new Set([...earlier, value])].join(', '));
      }
    }
  }
  return { failures, annotations };
}
