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
// A key that is built once is also hashed once.
const readBinding = memoize((entry: StoredEntry) => {
  const binding = decodeEntryCached(entry) as AdmissionPolicyBinding; // validated when written
  return { binding, policyKey: policyPrefix + binding.spec.policyName };
});

/** Lists the bindings whose policy exists. As in Kubernetes, the others have no effect. */
export function listBoundPolicies(store: StoreReader): readonly BoundPolicy[] {
  const bound: BoundPolicy[] = [];
  for (const entry of store.range(bindingPrefix).entries) {
    const { binding, policyKey } = readBinding(entry);
    const found = store.get(policyKey);
    if (found !== undefined) bound.push({ binding, policy: compileEntry(found) });
  }
  return bound;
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
