import { memberSettings } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import type { Draft } from '../draft.ts';
import type { GetMember } from './unknown.ts';

/** Returns where the spec wants a placed instance to move: a member's name, or `@` and a group's name. Else undefined. */
export function findDesiredMember({
  spec,
  status = {},
}: Pick<Instance, 'spec' | 'status'>): string | undefined {
  const { member, clusterGroup } = spec.placement ?? {};
  if (status.member === undefined) return undefined;
  if (member === undefined)
    return clusterGroup === undefined || clusterGroup === status.clusterGroup
      ? undefined
      : `@${clusterGroup}`;
  // An evacuated instance is not moved here: restoring its member brings it back, within its disruption budget.
  return member === status.member || member === status.evacuation?.from ? undefined : member;
}

/** Whether the spec names this member or, if it names no member, a group that contains it. */
export function isMemberRequested({ spec }: Instance, name: string, getMember: GetMember): boolean {
  const { member, clusterGroup } = spec.placement ?? {};
  if (member !== undefined || clusterGroup === undefined) return member === name;
  const found = getMember(name);
  return found !== undefined && memberSettings(found.spec).groups.includes(clusterGroup);
}

/** Records that the instance has reached its requested member group, so that regrouping members later does not restart it. */
export function recordReachedMemberGroup(draft: Draft<Instance>, getMember: GetMember): void {
  const { spec, status } = draft;
  const { member, clusterGroup } = spec.placement ?? {};
  if (member !== undefined || clusterGroup !== status.clusterGroup) delete status.clusterGroup;
  if (member !== undefined || (status.move !== undefined && !isHandedOver(status.move))) return;
  if (isMemberRequested(draft, status.member ?? '', getMember)) status.clusterGroup = clusterGroup;
}
