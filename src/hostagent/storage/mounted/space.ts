import { parseSnapshot } from '../content/tree-entries.ts';
import { type DiskUsage, sumUsage } from '../disk-usage.ts';
import { waitForRelease } from '../release-space.ts';
import { type PoolCallContext, type LockedVolumeContext, requireDisk } from './pool-call-context.ts';

/** See `StorageDriver.measureVolume`. */
export async function measureVolume(turn: LockedVolumeContext, volume: string): Promise<number> {
  const { disks, fileSystems, pool, signal } = turn;
  const parts: DiskUsage[] = [];
  const snapshots = disks.filter(({ name }) => parseSnapshot(name)?.volume === volume);
  for (const disk of [requireDisk(turn, volume), ...snapshots].flatMap((one) =>
    one.raw ? [one, one.raw] : one,
  ))
    parts.push(await fileSystems.measureDisk(pool, disk, signal));
  return sumUsage(parts);
}

export function releaseSpace({ clock, fileSystems, pool, signal }: PoolCallContext): Promise<void> {
  const isFreeing = fileSystems.isFreeing?.bind(fileSystems, pool, signal);
  return waitForRelease(
    { clock, measure: () => fileSystems.measure(pool, signal), ...(isFreeing && { isFreeing }) },
    signal,
  );
}
