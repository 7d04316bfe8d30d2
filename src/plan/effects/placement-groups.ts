import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { clusters, instances, members, placementGroups } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { isRepairWanted } from '../../api/placement/group-repair.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { findDesiredMember } from '../../reconcilers/instance/desired-member.ts';
import { findGroupViolation, type GroupViolation } from '../../reconcilers/placementgroup/find-violation.ts';
import type { Scenario } from '../scenario.ts';

/**
 * Records each strict placement group that the changes violate, or violate further. Returns the groups whose repair they
 * start. It runs after the moves and placements have been recorded.
 */
export function forecastGroupViolations(scenario: Scenario): readonly PlacementGroup[] {
  const after = scenario.viewAfter();
  return listConcernedGroups(scenario, after).filter((group) => {
    const violation = findViolationIn(after, group, (instance) => withPlannedMember(instance, scenario));
    if (violation === undefined) return false;
    const earlier = scenario.before.get(placementGroups, group.metadata);
    const earlierViolation = earlier && findViolationIn(scenario.before, earlier, withRequestedMember);
    const isSameRule = isDeepStrictEqual(readRule(earlier), readRule(group));
    const isWorse = !isSameRule || violation.excess > (earlierViolation?.excess ?? 0);
    if (isWorse)
      scenario.note(group, { type: 'AtRisk', message: `the change violates it: ${violation.message}` });
    const wasRepaired = earlier !== undefined && isRepaired(earlier, scenario.before);
    return isRepaired(group, after) && (isWorse || !wasRepaired);
  });
}

function listConcernedGroups(scenario: Scenario, after: StoreView): readonly PlacementGroup[] {
  const isStrict = ({ metadata, spec }: PlacementGroup): boolean =>
    spec.rigor === 'strict' && !isDeleting(metadata);
  if (scenario.listTransitions(members).length + scenario.listTransitions(clusters).length > 0)
    return after.list(placementGroups).filter(isStrict);
  const named = scenario.listTransitions(instances).flatMap(({ after: instance }) => {
    const name = instance?.spec.placement?.placementGroup;
    return name === undefined ? [] : { namespace: instance?.metadata.namespace, name };
  });
  const written = scenario.listTransitions(placementGroups).flatMap((one) => one.after?.metadata ?? []);
  const places = new Map([...named, ...written].map((place) => [`${place.namespace}/${place.name}`, place]));
  return [...places.values()].flatMap((place) => after.get(placementGroups, place) ?? []).filter(isStrict);
}

function findViolationIn(
  view: StoreView,
  { metadata, spec }: PlacementGroup,
  locate: (instance: Instance) => Instance,
): GroupViolation | undefined {
  const own = view
    .list(instances, metadata.namespace)
    .filter((instance) => instance.spec.placement?.placementGroup === metadata.name);
  return findGroupViolation(spec, own.map(locate), (name) => view.get(members, { name }));
}

function withPlannedMember(instance: Instance, scenario: Scenario): Instance {
  const to = scenario.effectsOf(instances, instance.metadata).findLast((one) => one.to !== undefined)?.to;
  return to === undefined ? withRequestedMember(instance) : withMember(instance, to);
}

/** A member that the spec names is used whatever the group says. */
function withRequestedMember(instance: Instance): Instance {
  const { member } = instance.spec.placement ?? {};
  const isPending = instance.status?.member === undefined || findDesiredMember(instance) !== undefined;
  // A renamed instance takes the place of another, which still exists.
  const isRenaming = instance.status?.member === undefined && instance.spec.renamedFrom !== undefined;
  return member !== undefined && isPending && !isRenaming ? withMember(instance, member) : instance;
}

function withMember(instance: Instance, member: string): Instance {
  return { ...instance, status: { ...instance.status, member } };
}

function readRule(group: PlacementGroup | undefined): readonly unknown[] {
  return [group?.spec.policy, group?.spec.rigor, group?.spec.scope ?? 'member'];
}

function isRepaired(group: PlacementGroup, view: StoreView): boolean {
  const isRebalancing = view.get(clusters, { name: clusterName })?.spec?.rebalancing?.enabled === true;
  return isRepairWanted(group, isRebalancing);
}
