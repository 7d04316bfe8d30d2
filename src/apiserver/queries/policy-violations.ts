import { setImmediate as letOthersWork } from 'node:timers/promises';
import { admissionGroup, type PolicyViolation } from '../../api/access/admission-policy.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { Store } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import { listBoundPolicies, mayApply, type BoundPolicy } from '../policies/bound-policies.ts';
import { maxStepsPerRequest } from '../policies/evaluate-policy.ts';
import { judgeSubject, type JudgeDeps } from '../policies/judge-subject.ts';
import { describeWrite } from '../policies/list-subjects.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { Query, QueryRequest } from './query.ts';

type Deps = JudgeDeps & { readonly store: Store };

const maxViolations = 10_000;

/** Lists the stored objects that the bound policies would not admit from the caller, among those that the caller may list. */
export function createPolicyViolationsQuery(deps: Deps): Query {
  return async (question) => {
    await deps.store.readBarrier(question.signal);
    const wanted = question.parameters.get('policy');
    const bound = listBoundPolicies(deps.store).filter(
      ({ binding }) => wanted === null || binding.spec.policyName === wanted,
    );
    const items: PolicyViolation[] = [];
    for (const kind of deps.registry.list().filter((one) => isStoredKind(one) && isNamedBy(bound, one)))
      for (const object of listVisible(kind, question, deps)) {
        question.signal.throwIfAborted();
        if (items.length >= maxViolations) return { items: items.slice(0, maxViolations), isTruncated: true };
        items.push(...judgeStored({ kind, object, bound }, question, deps));
        await letOthersWork();
      }
    return { items };
  };
}

function isStoredKind({ served, apiVersion, storedApiVersion }: ResourceKind): boolean {
  const { view, storedAs, isAbsent, group } = served;
  return (
    (view ?? storedAs ?? isAbsent) === undefined &&
    apiVersion === storedApiVersion &&
    group !== admissionGroup
  );
}

function isNamedBy(bound: readonly BoundPolicy[], { served }: ResourceKind): boolean {
  return bound.some(({ policy }) =>
    policy.spec.matchConstraints?.resourceRules?.some(
      ({ resources = [] }) => resources.includes(served.plural) || resources.includes('*'),
    ),
  );
}

function* listVisible(
  kind: ResourceKind,
  { namespace, user }: QueryRequest,
  deps: Deps,
): Generator<JsonObject> {
  const { group, plural: resource, namespaced } = kind.served;
  if (namespace !== undefined && !namespaced) return;
  const attributes = { verb: 'list', group, resource, ...(namespace !== undefined && { namespace }) };
  if (!deps.authorizer.decide(user, attributes).isAllowed) return;
  for (const entry of deps.store.range(namespace === undefined ? kind.prefix : `${kind.prefix}${namespace}/`)
    .entries)
    yield kind.codec.decode(entry);
}

/** An object counts as newly created. For a policy that sees only updates, it counts as written again. */
function judgeStored(
  {
    kind,
    object,
    bound,
  }: { readonly kind: ResourceKind; readonly object: JsonObject; readonly bound: readonly BoundPolicy[] },
  { user }: QueryRequest,
  deps: Deps,
): readonly PolicyViolation[] {
  const { name, namespace, deletionTimestamp } = metadataOf(object);
  if (deletionTimestamp !== undefined) return [];
  const place = namespace === undefined ? { name } : { name, namespace };
  const creation = describeWrite(
    { operation: 'create', kind, place, user, object, isDryRun: true },
    viewStore(deps.store),
  );
  const update = { ...creation, operation: 'UPDATE', oldObject: creation.object } as const;
  const budget = { remaining: maxStepsPerRequest };
  return bound.flatMap((one) =>
    judgeSubject(mayApply(one, creation) ? creation : update, [one], deps, budget).failures.map(
      ({ policy, actions, message }) => ({
        kind: kind.served.kind,
        namespace,
        name,
        policy,
        binding: one.binding.metadata.name,
        actions,
        message,
      }),
    ),
  );
}
