import { memberSettings } from '../../api/defaults.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import { isOnline } from './availability.ts';
import type { DatabaseRole } from './role-view.ts';

export interface DatabaseRoleDeps {
  /** Returns the member's Raft node, or undefined if it has none or the configuration is unknown. */
  readonly nodeOf: (member: string) => DatabaseNodeView | undefined;
  /** Returns the member from which it receives changes. */
  readonly upstreamOf?: (member: string) => string | undefined;
}

export interface DatabaseNodeView {
  readonly id: string;
  readonly role: DatabaseRole;
  readonly isLeader: boolean;
}

/** Reports the member's Raft roles together with the roles in its spec. */
export const databaseRoleStep: Step<Draft<Member>, DatabaseRoleDeps> = {
  run(draft, { nodeOf, upstreamOf }) {
    const node = nodeOf(draft.metadata.name);
    if (node === undefined) return settled;
    draft.status.id = node.id;
    draft.status.databaseRole = node.role;
    draft.status.roles = [...automaticRoles(node), ...memberSettings(draft.spec).roles];
    const follows = isOnline(draft) ? upstreamOf?.(draft.metadata.name) : undefined;
    if (follows === undefined) delete draft.status.follows;
    else draft.status.follows = follows;
    return settled;
  },
};

function automaticRoles({
  role,
  isLeader,
}: DatabaseNodeView): ('database-leader' | 'database-standby' | 'database-voter')[] {
  if (isLeader) return ['database-leader'];
  if (role === 'voter') return ['database-voter'];
  return role === 'stand-by' ? ['database-standby'] : [];
}
