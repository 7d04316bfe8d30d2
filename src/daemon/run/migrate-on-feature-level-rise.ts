import type { StoreReader } from '../../consensus/store/store.ts';
import { readClusterLevel } from '../../membership/validity/check-release.ts';
import { migrateDataDir } from '../data-dir-version.ts';
import type { MemberContext } from './member-context.ts';

/** Short, because a downgrade is refused only once the new version is recorded. */
const heldMs = 250;
const idleMs = 30_000;

/** Migrates the data directory whenever the cluster's feature level has risen. */
export async function migrateOnFeatureLevelRise(
  { dataDir, featureLevels, clock, logger }: MemberContext,
  store: Pick<StoreReader, 'get'>,
  signal: AbortSignal,
): Promise<void> {
  for (let migrated = 0; !signal.aborted;) {
    const level = Math.min(readClusterLevel(store) ?? 0, featureLevels.newest);
    if (level > migrated && (await migrateDataDir(dataDir, logger, level))) migrated = level;
    const isHeld = migrated === level && level < featureLevels.newest;
    await clock.sleep(isHeld ? heldMs : idleMs, signal);
  }
}
