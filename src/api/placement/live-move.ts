import { memberSettings } from '../defaults.ts';
import { parseRate } from '../formats/quantity.ts';
import type { Cluster } from '../generated/cluster.ts';
import type { InstanceMigration } from '../generated/instance.ts';
import type { Member } from '../generated/member.ts';

/** The limits of a live move. */
export interface LiveLimits {
  /** The bandwidth limit. Infinity means no limit. */
  readonly bytesPerSecond: number;
  readonly pauseMs: number;
}

export function readLiveLimits({
  bandwidth,
  maxPauseMilliseconds = 10_000,
}: InstanceMigration = {}): LiveLimits {
  return {
    bytesPerSecond: bandwidth === undefined ? Infinity : parseRate(bandwidth),
    pauseMs: maxPauseMilliseconds,
  };
}

/** The CPU of VMs that boot on this member, in QEMU's syntax; undefined for the host's. */
export function findCpuBaseline(
  cluster: Pick<Cluster, 'spec'> | undefined,
  member: Pick<Member, 'spec'> | undefined,
): string | undefined {
  const groups = member === undefined ? [] : memberSettings(member.spec).groups;
  const found = cluster?.spec?.cpuBaselines?.find(
    ({ clusterGroup }) => clusterGroup === undefined || groups.includes(clusterGroup),
  );
  const flags = (found?.flags ?? []).map((flag) => `${flag.slice(1)}=${flag.startsWith('+') ? 'on' : 'off'}`);
  return found && [found.model, ...flags].join(',');
}
