import {
  admissionPolicies,
  admissionPolicyBindings,
  type AdmissionPolicy,
  type AdmissionPolicyBinding,
} from '../../api/access/admission-policy.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { decodeEntryCached } from '../admission/store-view.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { compilePolicy, type CompiledPolicy } from './compile-policy.ts';
import { matchesRules } from './matches-resources.ts';
import type { PolicySubject } from './policy-subject.ts';

export interface BoundPolicy {
  readonly binding: AdmissionPolicyBinding;
  readonly policy: CompiledPolicy;
}

const bindingPrefix = prefixOf(admissionPolicyBindings);
const policyPrefix = prefixOf(admissionPolicies);
const compileEntry = memoize(
  (entry: StoredEntry) => compilePolicy((decodeEntryCached(entry) as AdmissionPolicy).spec), // validated when written
);

/** Lists the bindings whose policy exists. As in Kubernetes, the others have no effect. */
export function listBoundPolicies(store: StoreReader): readonly BoundPolicy[] {
  return store.range(bindingPrefix).entries.flatMap((entry) => {
    const binding = decodeEntryCached(entry) as AdmissionPolicyBinding; // validated when written
    const found = store.get(policyPrefix + binding.spec.policyName);
    return found === undefined ? [] : { binding, policy: compileEntry(found) };
  });
}

/** Whether the rules of both could select the write, whatever its labels. */
export function mayApply(
  { binding, policy }: BoundPolicy,
  request: Pick<PolicySubject, 'kind' | 'operation' | 'place'>,
): boolean {
  return (
    matchesRules(policy.spec.matchConstraints, request) && matchesRules(binding.spec.matchResources, request)
  );
}
