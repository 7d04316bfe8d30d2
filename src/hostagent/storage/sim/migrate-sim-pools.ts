import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { volumesDirectory } from '../pool-files.ts';

interface FormerPool {
  readonly uid: string;
  readonly volumes: Readonly<Record<string, string>>;
  readonly snapshots: readonly string[];
}

/** The file in a simulated pool that holds the pool's UID. */
export const poolUidFile = '.uid';

/** Release 0.3 kept simulated pools in the host's state file, by their source. The next save of that file drops them. */
export function migrateSimPools(file: string): void {
  if (!existsSync(file)) return;
  const { pools = {} } = JSON.parse(readFileSync(file, 'utf8')) as { pools?: Record<string, FormerPool> }; // written by musterd
  for (const [source, { uid, volumes, snapshots }] of Object.entries(pools)) {
    if (existsSync(join(source, poolUidFile))) continue;
    mkdirSync(join(source, volumesDirectory), { recursive: true });
    for (const entry of [...Object.keys(volumes), ...snapshots])
      mkdirSync(join(source, volumesDirectory, entry, 'rootfs'), { recursive: true });
    writeFileSync(join(source, poolUidFile), uid);
  }
}
