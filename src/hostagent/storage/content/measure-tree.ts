import { stallTimeoutMs } from '../../exec/command.ts';
import { type DiskUsage, sumUsage } from '../disk-usage.ts';
import type { PoolRef } from '../driver.ts';
import { findEntry, inspectPool, parseSnapshot } from './tree-entries.ts';
import type { TreeDriver } from './trees.ts';

/** See `StorageDriver.measureVolume`. */
export async function measureVolumeWithSnapshots(
  { files, trees }: TreeDriver,
  pool: PoolRef,
  volume: string,
  signal: AbortSignal,
): Promise<number> {
  const { entries } = await inspectPool(files, pool, signal);
  const parts: DiskUsage[] = [];
  for (const entry of [volume, ...entries.filter((one) => parseSnapshot(one)?.volume === volume)]) {
    const directory = findEntry(pool, entries, entry);
    const totalBytes = Number.parseInt(
      await files.run('du', ['-sB1', '--', directory], signal, stallTimeoutMs),
      10,
    );
    const ownBytes = (await trees.measureOwn?.(directory, signal)) ?? totalBytes;
    parts.push({ totalBytes, ownBytes: Math.min(ownBytes, totalBytes) });
  }
  return sumUsage(parts);
}
