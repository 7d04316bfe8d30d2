import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { changeMember } from './shared/member-access.ts';
import { splitList } from '../../lxd/arguments/split-list.ts';
import { memberSettings } from '../../api/defaults.ts';
import type { Member, MemberSpec } from '../../api/generated/member.ts';
import { UsageError } from '../../base/usage-error.ts';

export async function addRoles(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  roles: string,
): Promise<void> {
  const add = (member: Member) => ({ roles: withRoles(member, splitList(roles)) });
  await changeMember(clusterApi, name, add, signal);
  console.error(`Member ${name} has the roles ${roles}.`);
}

export async function removeRoles(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  roles: string,
): Promise<void> {
  const remove = (member: Member) => ({ roles: withoutRoles(member, splitList(roles)) });
  await changeMember(clusterApi, name, remove, signal);
  console.error(`Member ${name} no longer has the roles ${roles}.`);
}

type GivenRole = NonNullable<MemberSpec['roles']>[number];

const givenRoles: readonly GivenRole[] = ['control-plane', 'ovn-chassis', 'event-hub', 'witness'];
const automaticRoles = ['database-leader', 'database-voter', 'database-standby', 'database'];

/** Returns the member's manually assigned roles plus the requested ones, validated by LXD's rules. */
export function withRoles(member: Member, requested: readonly string[]): GivenRole[] {
  const { roles } = memberSettings(member.spec);
  const added = requested.map((role) => {
    if (automaticRoles.includes(role)) {
      throw new UsageError(`the role "${role}" is assigned automatically and cannot be added manually`);
    }
    const known = checkRole(role);
    if (roles.includes(known)) {
      throw new UsageError(`member "${member.metadata.name}" already has the role "${role}"`);
    }
    return known;
  });
  return [...roles, ...added];
}

export function withoutRoles(member: Member, requested: readonly string[]): GivenRole[] {
  const { roles } = memberSettings(member.spec);
  for (const role of requested) {
    if (automaticRoles.includes(role)) {
      throw new UsageError(`the role "${role}" is assigned automatically and cannot be removed manually`);
    }
    if (!roles.includes(checkRole(role))) {
      throw new UsageError(`member "${member.metadata.name}" does not have the role "${role}"`);
    }
  }
  return roles.filter((role) => !requested.includes(role));
}

function checkRole(role: string): GivenRole {
  const known = givenRoles.find((given) => given === role);
  if (known !== undefined) return known;
  throw new UsageError(`unknown role "${role}"; available roles: ${givenRoles.join(', ')}`);
}
