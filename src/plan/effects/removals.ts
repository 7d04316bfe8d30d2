// The effects of a deletion that follow from its kind's `x-muster-removal`, and from what needs the object.
import { namespaces } from '../../api/builtin.ts';
import { replicators } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { inUseFinalizer } from '../../api/names.ts';
import { findRemovalRule } from '../../api/removal/find-removal-rule.ts';
import { keyOfObject } from '../../manifests/object-ref.ts';
import { hasFinalizer, isDeleting } from '../../reconcilers/finalizers.ts';
import { describeLoss } from '../prune/describe-loss.ts';
import { listLimited } from '../prune/list-limited.ts';
import { indexNeeds } from '../prune/list-needs.ts';
import type { Scenario } from '../scenario.ts';

const subjects: Readonly<Record<string, string>> = {
  Cluster: 'the writes that it selects',
  ClusterLink: 'the linked cluster',
  Member: 'its member',
  Namespace: 'its namespace',
};

/** Records the limits that are deleted while what they limit stays. */
export function forecastLiftedLimits(scenario: Scenario): void {
  const view = scenario.viewAfter();
  // The end of a replication is reported for each instance.
  for (const limit of listDeleted(scenario).filter(({ kind }) => kind !== replicators.kind)) {
    const limited = listLimited(limit, view).find((one) => isLasting(scenario, one));
    if (limited === undefined) continue;
    const message = `it no longer applies to ${subjects[limited.kind] ?? 'the instances that it selects'}`;
    scenario.note(limit, { type: 'AtRisk', message });
  }
}

/** Records the loss of state other than disks, and the deletions that would wait for a finalizer. */
export function forecastRemovals(scenario: Scenario): void {
  const deleted = listDeleted(scenario);
  for (const object of deleted) {
    const rule = findRemovalRule(object);
    const loss = rule?.holds === 'state' ? describeLoss(object) : undefined;
    if (loss !== undefined)
      scenario.note(object, { type: 'Erase', message: `no manifest brings back ${loss}` });
    // Not an erasure, which would hold or withhold a revocation.
    if (rule?.holds === 'access' && rule.loss !== undefined)
      scenario.note(object, { type: 'Delete', message: `deleted, which revokes ${rule.loss} for good` });
  }
  const guarded = deleted.filter(({ metadata }) => hasFinalizer(metadata, inUseFinalizer));
  if (guarded.length === 0) return;
  const needs = indexNeeds(scenario.viewAfter());
  const message =
    'it is in use, so it is deleted only after its last user has left; no new instance can use it';
  for (const object of guarded) {
    const users = needs.get(keyOfObject(object)) ?? [];
    if (users.some(({ user, isBlocking }) => isBlocking && isLasting(scenario, user)))
      scenario.note(object, { type: 'Blocked', message });
  }
}

function listDeleted(scenario: Scenario): readonly KubernetesObject[] {
  return scenario
    .listTransitions()
    .flatMap(({ before, after }) => (before !== undefined && after === undefined ? before : []));
}

function isLasting(scenario: Scenario, { metadata }: KubernetesObject): boolean {
  const home = scenario.viewAfter().get(namespaces, { name: metadata.namespace ?? '' });
  return !isDeleting(metadata) && (home === undefined || !isDeleting(home.metadata));
}
