import type { DisruptionBudgetSelector } from './generated/disruption-budget.ts';
import type { InstancePlacement } from './generated/instance.ts';
import type { NetworkACLIngressRuleFrom } from './generated/network-acl.ts';

export type Labels = Readonly<Record<string, string>>;
export type AffinityTerm = NonNullable<InstancePlacement['affinity' | 'antiAffinity']>[number];
type Selecting =
  AffinityTerm | NonNullable<InstancePlacement['memberAffinity' | 'topologySpreadConstraints']>[number];
export type AclPeer = NetworkACLIngressRuleFrom;
/**
 * A union of two types, because the placement schemas word their selectors' descriptions differently, and so get their own
 * generated type.
 */
export type LabelSelector = DisruptionBudgetSelector | Selecting['labelSelector'];
type Requirement = NonNullable<LabelSelector['matchExpressions']>[number];

export const hostnameLabel = 'kubernetes.io/hostname';
export const zoneLabel = 'topology.kubernetes.io/zone';

/** Reads only own properties, because `constructor` is a valid label name. */
export function labelOf(labels: Labels, key: string): string | undefined {
  return Object.hasOwn(labels, key) ? labels[key] : undefined;
}

/** As in Kubernetes, all requirements of the selector must match, and an empty selector matches everything. */
export function matchesSelector(
  { matchLabels = {}, matchExpressions }: LabelSelector,
  labels: Labels,
): boolean {
  for (const key in matchLabels) if (labels[key] !== matchLabels[key]) return false;
  if (matchExpressions === undefined) return true;
  return matchExpressions.every(({ key, operator, values }: Requirement) => {
    const value = labelOf(labels, key);
    const isFound = value !== undefined && (values?.includes(value) ?? true);
    return isFound === (operator === 'In' || operator === 'Exists');
  });
}
