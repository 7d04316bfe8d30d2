import { findLevelProblem } from '../../api/cluster/feature-level.ts';
import { readBackup, type ReadBackup } from '../../consensus/backup/read-backup.ts';
import { readFeatureLevels } from '../feature-levels.ts';

/** Reads the store of a backup. Throws if it is incomplete, or if this release does not support its feature level. */
export function openStore(archive: Buffer): ReadBackup {
  const backup = readBackup(archive);
  const { version, featureLevel } = backup.manifest;
  const problem = findLevelProblem(readFeatureLevels(), featureLevel);
  if (problem !== undefined)
    throw new Error(`it was written by Muster ${version}, and this release ${problem}`);
  return backup;
}
