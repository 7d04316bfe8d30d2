// An instance that is created beside its original has the original's labels, because ACLs select by them. Its data is old, though.
import { matchesSelector, type LabelSelector, type Labels } from '../label-selector.ts';
import { musterGroup } from '../meta.ts';

export const outOfServiceLabel = `${musterGroup}/out-of-service`;

/** Returns the labels for such an instance. Without any, no selector takes it for its original. */
export function markOutOfService(labels: Labels): Record<string, string> {
  return Object.keys(labels).length === 0 ? {} : { ...labels, [outOfServiceLabel]: 'true' };
}

/** Matches the selector of a forward or a budget. */
export function selectsForService(selector: LabelSelector, labels: Labels): boolean {
  return labels[outOfServiceLabel] !== 'true' && matchesSelector(selector, labels);
}

export function describeOutOfService(name: string, labels: Labels = {}): readonly string[] {
  if (labels[outOfServiceLabel] === undefined) return [];
  return [`no forward selects it until you run: kubectl label instance ${name} ${outOfServiceLabel}-`];
}
