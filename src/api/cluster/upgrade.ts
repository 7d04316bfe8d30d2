import { findCondition, isTrue, type ObjectWithConditions } from '../conditions.ts';
import { isMemberIn, memberStateOf } from './member-state.ts';
import type { Member } from '../generated/member.ts';
import { withoutWitnesses, isWitness } from './witness.ts';

/** A Member condition. It is absent until the host first needs a reboot. */
export const needsRebootCondition = 'NeedsReboot';

export interface UpgradeInputs {
  /** Those that have joined. */
  readonly members: readonly Member[];
  /** The StoragePools and the CephCluster. */
  readonly storage: readonly ObjectWithConditions[];
  /** Whether the cluster is shutting down. A member that restarts would end the shutdown. */
  readonly isShuttingDown?: boolean;
}

/** Returns why no member may be taken out of service or rebooted now. `current` is the member that is already out. */
export function findUpgradeObstacle(
  { isShuttingDown, members, storage }: UpgradeInputs,
  current?: string,
): string | undefined {
  if (isShuttingDown === true) return 'the cluster is being shut down';
  const away = members.find(({ status }) => !isTrue(status, 'Online'));
  const others = members.filter(({ metadata }) => metadata.name !== current);
  const busy = others.find((one) => one.spec.evacuated === true || !isMemberIn(one, 'Online'));
  const sick = storage.find(({ status }) => !isTrue(status, 'Healthy'));
  return (
    (away && `member ${away.metadata.name} is not online`) ??
    (busy && `member ${busy.metadata.name} is not in service: ${memberStateOf(busy).message}`) ??
    (sick &&
      `${sick.kind} ${sick.metadata.name} is not healthy: ${findCondition(sick.status, 'Healthy')?.message ?? 'it has no status'}`)
  );
}

/** Returns why the upgrade is impossible, for causes that waiting does not fix. */
export function findUpgradeRefusal(members: readonly Member[], allowDowntime: boolean): string | undefined {
  const unable = members.find(({ status }) => isTrue(status, 'Online') && status?.canUpdate !== true);
  if (unable !== undefined)
    return `member ${unable.metadata.name} was not installed from the package, or its host has no systemd: evacuate and update it by hand`;
  return withoutWitnesses(members).length === 1 && !allowDowntime
    ? 'upgrading the only member that runs instances stops them; set spec.upgrade.allowDowntime to allow that'
    : undefined;
}

/**
 * Returns the remaining members in upgrade order. A witness comes first, because a failed update stops no instance there. The
 * leader comes last, so that the leadership changes only once.
 */
export function orderMembersForUpgrade(
  members: readonly Member[],
  done: readonly string[],
): readonly Member[] {
  const leads = ({ status }: Member): number => Number(status?.roles?.includes('database-leader') === true);
  return members
    .filter(({ metadata }) => !done.includes(metadata.name))
    .toSorted((a, b) => Number(isWitness(b)) - Number(isWitness(a)) || leads(a) - leads(b));
}
