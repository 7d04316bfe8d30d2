import type { ConditionText } from '../../../api/conditions.ts';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { formatTruncatedList } from '../../../base/format-truncated-list.ts';
import type { DiskSpace } from '../../../api/storage/disk-space.ts';

/** What the host sees of a running instance's workload. */
export interface HealthReadings {
  /** The OOM kills since its start, or 0 if none of them is recent. */
  readonly oomKills: number;
  /** Whether the instance's own limit caused the last kill. */
  readonly isKilledAtOwnLimit: boolean;
  /** See `readMemoryStall`. */
  readonly stallPercent: number;
  readonly memoryLimitBytes: number | undefined;
  readonly spaces: Readonly<Record<string, DiskSpace>>;
  readonly hasLostLxcfs: boolean;
}

export type HealthProblem = Pick<ConditionText, 'message' | 'reason'>;

/** A trouble begins at the first figure and ends at the second, so that it does not flap. */
const stallPercent = { begins: 10, ends: 5 };
const freeShare = { begins: 0.1, ends: 0.12 };

/** The messages hold no current figures, because each change would cause a write and an Event. */
export function listHealthProblems(
  vitals: HealthReadings,
  before: readonly HealthProblem[],
): readonly HealthProblem[] {
  const { hasLostLxcfs, memoryLimitBytes, oomKills, spaces } = vitals;
  const edgeOf = (reason: string): 'begins' | 'ends' =>
    before.some((one) => one.reason === reason) ? 'ends' : 'begins';
  const limit =
    memoryLimitBytes === undefined
      ? 'it has no memory limit of its own'
      : `its limit is ${humanizeBytes(memoryLimitBytes)} (resources.memory)`;
  const full = Object.entries(spaces)
    .filter(
      ([, { availableBytes, sizeBytes }]) => availableBytes < sizeBytes * freeShare[edgeOf('DiskAlmostFull')],
    )
    .map(([path]) => (path === '/' ? 'its root disk' : `its volume at ${path}`));
  const cause = vitals.isKilledAtOwnLimit
    ? limit
    : 'the last kill came from a shortage on its host, or from a limit inside the instance';
  const troubles: HealthProblem[] = [];
  if (oomKills > 0)
    troubles.push({
      reason: 'OOMKilled',
      message: `out of memory: the kernel has killed ${oomKills} of its processes; ${cause}`,
    });
  if (vitals.stallPercent >= stallPercent[edgeOf('MemoryPressure')])
    troubles.push({
      reason: 'MemoryPressure',
      message: `its processes are stalled while they wait for memory; ${limit}`,
    });
  if (full.length > 0)
    troubles.push({
      reason: 'DiskAlmostFull',
      message: `less than a tenth of the space is available on ${formatTruncatedList(full)}; delete files, or enlarge the disk or its pool`,
    });
  if (hasLostLxcfs)
    troubles.push({
      reason: 'LxcfsLost',
      message: 'lxcfs has exited, so that files such as /proc/meminfo fail; restart the instance',
    });
  return troubles;
}
