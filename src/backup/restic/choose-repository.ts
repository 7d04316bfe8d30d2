import { randomBytes } from 'node:crypto';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { BackupLabel } from '../backup-index.ts';
import { listBackups, listSiblings } from '../catalog.ts';
import { isRepositoryName, Repository, type RepositoryPlace, type Work } from './repository.ts';

export interface ChosenRepository {
  readonly name: string;
  /** It has yet to be created. */
  readonly isNew: boolean;
  /** Why the former one cannot be used. */
  readonly damage?: string;
}

/** The share of the repository's data that each backup reads again. */
const samplePercent = 2;

/**
 * Continues the schedule's newest repository with this key. A new backup would share any damage in it, so after a failed check the
 * schedule starts another one.
 */
export async function chooseRepository(
  place: RepositoryPlace,
  label: BackupLabel,
  work: Work,
): Promise<ChosenRepository> {
  const prefix = `${label.schedule}-${sha256Hex(`${label.clusterId} ${place.key?.identity ?? ''}`).slice(0, 8)}-`;
  const fresh = { name: `${prefix}${randomBytes(3).toString('hex')}.restic`, isNew: true };
  const siblings = listSiblings(await listBackups(place.backupStore, work.signal), label);
  const name = siblings
    .map(({ repository }) => repository)
    .find((one) => isRepositoryName(one) && one.startsWith(prefix));
  if (name === undefined) return fresh;
  const repository = new Repository(place, name);
  await repository.files.takeOver(work.signal);
  const damage = await repository.findDamage(samplePercent, work);
  if (damage === undefined) return { name, isNew: false };
  // An interrupted run may have stopped before it had created the repository.
  const isUsed = siblings.some((one) => one.repository === name && one.state !== 'Unfinished');
  return isUsed ? { ...fresh, damage: `${name} is damaged: ${damage}` } : fresh;
}
