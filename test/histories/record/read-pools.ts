import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { logFile, type World } from '../world.ts';

export interface PoolEntry {
  /** `shared` for the shared pool. */
  readonly member: string;
  /** A volume's name on the host, followed by `@NAME` for a snapshot. */
  readonly name: string;
  readonly directory: string;
}

/** Simulated pools have the layout of real `dir` pools, so this reads both. */
export function listPoolEntries({ directory }: World): readonly PoolEntry[] {
  return globSync(['n?/pools/*/instances/*', 'shared/*/instances/*'], { cwd: directory })
    .toSorted()
    .map((entry) => ({
      member: entry.split('/')[0] ?? '',
      name: path.basename(entry),
      directory: path.join(directory, entry),
    }));
}

export function readRecords({ directory }: PoolEntry): readonly string[] {
  const file = path.join(directory, 'rootfs', logFile);
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
}

export function readAllRecords(world: World): ReadonlySet<string> {
  return new Set(listPoolEntries(world).flatMap(readRecords));
}

/** Returns the log of each disk and snapshot that the member can reach, by its name in the pool. */
export function readLogs(world: World, member: string): ReadonlyMap<string, string> {
  const own = listPoolEntries(world).filter((entry) => [member, 'shared'].includes(entry.member));
  return new Map(own.map((entry) => [entry.name, readRecords(entry).join(' ')]));
}
