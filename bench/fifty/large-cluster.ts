import type { ProcessIdentity } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';

export const roles = ['leader', 'voter', 'stand-by', 'spare'] as const;
export type Role = (typeof roles)[number];

/** A cluster of Muster or LXD, as far as a failover is measured on it. */
export interface LargeCluster extends AsyncDisposable {
  readonly name: string;
  readonly members: readonly LabMember[];
  /** Waits until all members are online and three vote, and returns the role of each by name. */
  waitForRoles(): Promise<ReadonlyMap<string, Role>>;
  /** Both go through this member to the leader, and return whether they succeeded. */
  write(member: LabMember): Promise<boolean>;
  read(member: LabMember): Promise<boolean>;
  findDaemon(member: LabMember): Promise<ProcessIdentity>;
  revive(member: LabMember): Promise<void>;
}
