import { randomBytes } from 'node:crypto';
import { runInLanes } from '../../runtime/run-in-lanes.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { listRepositories, type BackupHeader } from '../backup-index.ts';
import { listBackups, listBackupsOfSameSchedule } from '../catalog.ts';
import {
  repositoriesAtOnce,
  Repository,
  type RepositoryLocation,
  type ResticOperationOptions,
} from './repository.ts';

export interface ChosenRepositories {
  /** For the store, the images and the first disks. */
  readonly main: string;
  readonly more: readonly string[];
  /** Those that need not be created. */
  readonly existing: ReadonlySet<string>;
  /** The errors of those whose check could not run. They stay in the schedule, but take no disk in this run. */
  readonly unchecked: ReadonlyMap<string, unknown>;
  /** Why a repository of the last backup cannot be used. */
  readonly damage: string | undefined;
  readonly checkedPart: number | undefined;
  /** The schedule's last finished backup. */
  readonly last: BackupHeader | undefined;
}

/** Each backup reads one part of each repository's data again, in turn. */
const parts = 50;

/**
 * Continues the repositories of the schedule's last backup, and of an interrupted one. A new backup would share any damage in
 * them, so one that fails its check is left out.
 */
export async function chooseRepositories(
  place: RepositoryLocation,
  label: BackupHeader,
  work: ResticOperationOptions,
): Promise<ChosenRepositories> {
  const siblings = listBackupsOfSameSchedule(await listBackups(place.backupStore, work.signal), label);
  const last = siblings.find(({ state }) => state !== 'Unfinished');
  const checkedPart =
    ((Number.isInteger(last?.checkedPart) ? Math.abs(last?.checkedPart ?? 0) : 0) % parts) + 1;
  const earlier = [last, siblings[0]];
  const candidates = [...new Set(earlier.flatMap(listRepositories))].filter((name) =>
    name.startsWith(prefixOf(place, label)),
  );
  const damages = new Map<string, string>();
  const unchecked = new Map<string, unknown>();
  const mains = earlier.map((one) => one?.repository);
  await runInLanes(candidates, { width: repositoriesAtOnce }, async (name) => {
    try {
      const repository = new Repository(place, name);
      await repository.files.takeOver(work.signal);
      const found = await repository.findDamage([checkedPart, parts], work);
      if (found !== undefined) damages.set(name, found);
    } catch (error) {
      // No backup is possible without the repository of the store.
      if (mains.includes(name) || work.signal.aborted) throw error;
      unchecked.set(name, error);
    }
  });
  const sound = candidates.filter((name) => !damages.has(name));
  const main = sound.find((name) => mains.includes(name)) ?? nameRepository(place, label);
  // An interrupted run may not have created its repositories.
  const damaged = listRepositories(last).find((name) => damages.has(name));
  return {
    main,
    more: sound.filter((name) => !mains.includes(name)),
    existing: new Set(sound),
    unchecked,
    damage: damaged && `${damaged} is damaged: ${damages.get(damaged) ?? ''}`,
    checkedPart: sound.length === 0 ? undefined : checkedPart,
    last,
  };
}

export function nameRepository(place: RepositoryLocation, label: BackupHeader): string {
  return `${prefixOf(place, label)}${randomBytes(3).toString('hex')}.restic`;
}

/** Another cluster or another key gets other repositories. */
function prefixOf({ key }: RepositoryLocation, { clusterId, schedule }: BackupHeader): string {
  return `${schedule}-${sha256Hex(`${clusterId} ${key?.identity ?? ''}`).slice(0, 8)}-`;
}
