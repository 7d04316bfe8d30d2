import { randomBytes } from 'node:crypto';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { BackupHeader } from '../backup-index.ts';
import { listBackups, listBackupsOfSameSchedule } from '../catalog.ts';
import {
  isRepositoryName,
  Repository,
  type RepositoryLocation,
  type ResticOperationOptions,
} from './repository.ts';

export interface ChosenRepository {
  readonly name: string;
  /** The repository has yet to be created. */
  readonly isNew: boolean;
  /** Why the previous repository cannot be used. */
  readonly damage: string | undefined;
  readonly checkedPart?: number;
  /** The schedule's last finished backup, unless the repository is new. */
  readonly last?: BackupHeader | undefined;
}

/** Each backup reads one part of the repository's data again, in turn. */
const parts = 50;

/**
 * Continues the repository of the schedule's last backup, or else of an interrupted one. A new backup would share any damage in
 * it, so after a failed check the schedule starts another one.
 */
export async function chooseRepository(
  place: RepositoryLocation,
  label: BackupHeader,
  work: ResticOperationOptions,
): Promise<ChosenRepository> {
  const prefix = `${label.schedule}-${sha256Hex(`${label.clusterId} ${place.key?.identity ?? ''}`).slice(0, 8)}-`;
  const siblings = listBackupsOfSameSchedule(await listBackups(place.backupStore, work.signal), label);
  const last = siblings.find(({ state }) => state !== 'Unfinished');
  const checkedPart =
    ((Number.isInteger(last?.checkedPart) ? Math.abs(last?.checkedPart ?? 0) : 0) % parts) + 1;
  const candidates = new Set([last?.repository, siblings[0]?.repository]);
  let damage: string | undefined;
  for (const name of candidates) {
    if (!isRepositoryName(name) || !name.startsWith(prefix)) continue;
    const repository = new Repository(place, name);
    await repository.files.takeOver(work.signal);
    const found = await repository.findDamage([checkedPart, parts], work);
    if (found === undefined) return { name, isNew: false, checkedPart, damage, last };
    // An interrupted run may not have created its repository.
    if (name === last?.repository) damage = `${name} is damaged: ${found}`;
  }
  return { name: `${prefix}${randomBytes(3).toString('hex')}.restic`, isNew: true, damage };
}
