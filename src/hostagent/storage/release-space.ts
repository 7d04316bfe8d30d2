import type { Clock } from '../../base/clock.ts';
import type { PoolUsage } from './driver.ts';

export interface SpaceReleaseProbe {
  readonly clock: Clock;
  readonly measure: () => Promise<PoolUsage>;
  /** Absent if the backend does not say whether it is still freeing space, as a remote server does not. */
  readonly isFreeing?: () => Promise<boolean>;
}

const pollMs = 500;
/** More than two of Ceph's reports of usage, and of the transactions of an NFS server with ZFS. */
const reportMs = 12_000;
/** Space that a process keeps open is not released at all. */
const stallMs = 120_000;

/** The step `releaseSpace`: waits until the backend has finished, or until the usage has stopped falling. */
export async function waitForRelease(
  { clock, measure, isFreeing }: SpaceReleaseProbe,
  signal: AbortSignal,
): Promise<void> {
  let lowestBytes = Infinity;
  let endMs = Infinity;
  while ((await isFreeing?.()) !== false) {
    const { usedBytes } = await measure();
    if (usedBytes < lowestBytes) {
      lowestBytes = usedBytes;
      endMs = clock.monotonicMs() + (isFreeing === undefined ? reportMs : stallMs);
    } else if (clock.monotonicMs() >= endMs) return;
    await clock.sleep(isFreeing === undefined ? reportMs / 3 : pollMs, signal);
  }
}
