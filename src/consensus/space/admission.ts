import { isWorse, type DiskLevel } from './disk-level.ts';

export interface VoterSpace {
  readonly name: string;
  /** Undefined if the voter is unreachable, and so does not count toward a majority. */
  readonly level: DiskLevel | undefined;
}

export interface DiskSpaceAdmission {
  readonly level: DiskLevel;
  /** The members whose disks need more space before more writes are admitted. */
  readonly short: readonly string[];
  /** The members that should take over the leadership. */
  readonly successors: readonly string[];
}

/**
 * Determines which writes the cluster accepts. A majority with free space is enough: a follower whose disk fills stops by
 * itself, recovers when space is freed, and must not block the others. The leader writes first, so it hands over the
 * leadership while it still can.
 */
export function evaluateDiskSpaceAdmission(
  leader: VoterSpace,
  others: readonly VoterSpace[],
): DiskSpaceAdmission {
  const own = leader.level ?? 'ok';
  const voters = [leader, ...others];
  const levels = voters.map(({ level }) => level ?? 'full').toSorted((a, b) => (isWorse(a, b) ? 1 : -1));
  const ofMajority = levels[Math.floor(voters.length / 2)] ?? own;
  const level = own === 'full' ? own : ofMajority;
  const short = level === 'ok' ? [] : voters.filter((one) => one.level !== undefined && one.level !== 'ok');
  const successors = own === 'ok' ? [] : others.filter((one) => one.level === 'ok');
  return { level, short: short.map(({ name }) => name), successors: successors.map(({ name }) => name) };
}
