import { admissionPolicies, admissionPolicyBindings } from '../../api/access/admission-policy.ts';
import { limitRanges, namespaces, resourceQuotas } from '../../api/builtin.ts';
import type { DisruptionBudget, FenceDevice, NetworkACL } from '../../api/generated/kinds.ts';
import * as kinds from '../../api/generated/resources.ts';
import { matchesSelector } from '../../api/label-selector.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { findRemovalRule } from '../../api/removal/find-removal-rule.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';

type Selector = Parameters<typeof matchesSelector>[0];
type Finder = (limit: never, view: StoreView) => readonly KubernetesObject[];

function listNamespace({ metadata }: KubernetesObject, view: StoreView): readonly KubernetesObject[] {
  const namespace = view.get(namespaces, { name: metadata.namespace ?? '' });
  return namespace === undefined ? [] : [namespace];
}

function listCluster(_limit: KubernetesObject, view: StoreView): readonly KubernetesObject[] {
  return view.list(kinds.clusters);
}

function listSelected(
  { metadata: { namespace } }: KubernetesObject,
  selector: Selector | undefined,
  view: StoreView,
): readonly KubernetesObject[] {
  if (selector === undefined) return [];
  return [
    ...view
      .list(kinds.instanceSets, namespace)
      .filter(({ spec }) => matchesSelector(selector, spec.template.metadata?.labels ?? {})),
    ...view
      .list(kinds.instances, namespace)
      .filter(({ metadata }) => matchesSelector(selector, metadata.labels ?? {})),
  ];
}

/** By kind. Every kind that declares `holds: limit` has an entry. */
export const limitFinders: Readonly<Record<string, Finder>> = {
  [admissionPolicies.kind]: listCluster,
  [admissionPolicyBindings.kind]: listCluster,
  [resourceQuotas.kind]: listNamespace,
  [limitRanges.kind]: listNamespace,
  [kinds.restrictions.kind]: listNamespace,
  [kinds.replicators.kind]: listNamespace,
  [kinds.networkACLs.kind]: (acl: NetworkACL, view) => listSelected(acl, acl.spec.instanceSelector, view),
  [kinds.disruptionBudgets.kind]: (budget: DisruptionBudget, view) =>
    listSelected(budget, budget.spec.selector, view),
  [kinds.fenceDevices.kind]: ({ spec: { member = '', remote } }: FenceDevice, view) =>
    [
      remote === undefined
        ? view.get(kinds.members, { name: member })
        : view.get(kinds.clusterLinks, { name: remote.cluster }),
    ].filter((one) => one !== undefined),
};

export function isLimit(object: KubernetesObject): boolean {
  return findRemovalRule(object)?.holds === 'limit';
}

/** Returns the objects that this one limits or protects, although they do not name it. */
export function listLimited(object: KubernetesObject, view: StoreView): readonly KubernetesObject[] {
  // The finder is chosen by the object's kind.
  return (isLimit(object) ? limitFinders[object.kind]?.(object as never, view) : undefined) ?? [];
}
