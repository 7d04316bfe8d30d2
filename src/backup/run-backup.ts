import { combineCaptures } from '../api/capture/consistency.ts';
import type { BackupScheduleSpec } from '../api/generated/backup-schedule.ts';
import { describeError } from '../base/describe-error.ts';
import { BackupDirectory } from './backup-directory.ts';
import {
  backupHeaderFormats,
  type BackupIndex,
  type BackupHeader,
  listMissingBackupItems,
  type BackupSubject,
  nameSubject,
} from './backup-index.ts';
import { createFullWriter, createIncrementalWriter, type DiskWarning } from './backup-writer.ts';
import { listBackups, listBackupsOfSameSchedule } from './catalog.ts';
import { chooseRepository } from './restic/choose-repository.ts';
import { findRestic } from './restic/launch-restic.ts';
import {
  isRepositoryName,
  Repository,
  type RepositoryLocation,
  type ResticOperationOptions,
} from './restic/repository.ts';
import { listExpired } from './retention.ts';
import { listImageSnapshots, listSavedImages } from './shared-images.ts';
import { takeBackup, type BackupRequest, type CompletedBackup, type TakeBackupDeps } from './take-backup.ts';
import { withIdleTimeout } from './idle-timeout.ts';

export interface BackupRun extends Pick<BackupRequest, 'report'> {
  readonly place: RepositoryLocation;
  readonly spec: Omit<BackupScheduleSpec, 'to'>;
  /** The summary (`backup.json`) of the backup to write, still marked as unfinished. */
  readonly label: BackupHeader;
  /** Reports a problem that does not fail the backup. */
  readonly warn: (
    reason: DiskWarning['reason'] | 'RemovalFailed' | 'RepositoryDamaged',
    message: string,
  ) => void;
  /** False while a member of an earlier release may prune: it would remove an image with the backup that saved it. */
  readonly sharesImages?: boolean;
}

/** Writes one backup, and then removes those that have expired. */
export async function runBackup(
  deps: TakeBackupDeps,
  run: BackupRun,
  signal: AbortSignal,
): Promise<CompletedBackup> {
  const { place, spec, report, warn } = run;
  const inTime = <T>(act: (work: ResticOperationOptions) => Promise<T>): Promise<T> =>
    withIdleTimeout(deps.clock, (moved, until) => act({ signal: until, onProgress: moved }), signal);
  const cleanUp = (act: (work: ResticOperationOptions) => Promise<void>): Promise<void> =>
    inTime(act).catch((error: unknown) => {
      signal.throwIfAborted();
      warn('RemovalFailed', `cannot prune older backups: ${describeError(error)}`);
    });
  const isIncremental = run.label.format === backupHeaderFormats.Incremental;
  if (isIncremental) await findRestic();
  const chosen = isIncremental ? await inTime((work) => chooseRepository(place, run.label, work)) : undefined;
  if (chosen?.damage !== undefined)
    warn(
      'RepositoryDamaged',
      `starting a new repository; run "muster backup verify" on earlier backups, because ${chosen.damage}`,
    );
  const label = { ...run.label, repository: chosen?.name, checkedPart: chosen?.checkedPart };
  const repository = chosen && new Repository(place, chosen.name);
  const directory = new BackupDirectory(place.backupStore, label.id, place.key);
  const garbage = { hasRemoved: false, hasFailed: true };
  const remove = async (...args: Parameters<typeof removeBackups>): Promise<void> => {
    const hadRemoved = garbage.hasRemoved;
    // A removal that fails may have done a part.
    garbage.hasRemoved = true;
    garbage.hasRemoved = (await removeBackups(...args)) || hadRemoved;
  };
  const removeUnfinished = (work: ResticOperationOptions): Promise<void> =>
    remove(place, label, (siblings) => siblings.filter(({ state }) => state === 'Unfinished'), work);
  // Write our summary before removing interrupted backups, so that their repository stays referenced. If that fails, as on a
  // full disk, remove them first.
  await inTime((work) =>
    directory
      .writeLabel(label, work.signal)
      .catch(() => removeUnfinished(work).then(() => directory.writeLabel(label, work.signal))),
  );
  await cleanUp(removeUnfinished);
  // restic takes seconds to create a repository. Meanwhile the store is tested and the first disk is captured.
  const created = inTime(async (work) => (chosen?.isNew === true ? repository?.create(work) : undefined));
  const settled = created.catch(() => undefined);
  const notes: string[] = [];
  const warnOf = (subject: BackupSubject, { reason, message }: DiskWarning): void => {
    warn(reason, `${nameSubject(subject)}: ${message}`);
    if (reason === 'ChangeMissed') notes.push(`${nameSubject(subject)}: ${message}`);
  };
  const last = run.sharesImages === true ? chosen?.last : undefined;
  const savedImages = repository
    ? await inTime((work) => listSavedImages(place, repository, last, work))
    : [];
  const writer = repository
    ? createIncrementalWriter(deps, { repository, label, created, savedImages, warn: warnOf })
    : createFullWriter(deps, directory);
  try {
    const index = await takeBackup(
      deps,
      { writer, schedule: label.schedule, selection: spec, report },
      signal,
    );
    const imageSnapshots = repository && run.sharesImages === true ? listImageSnapshots(index) : undefined;
    const finished = finishLabel({ ...label, imageSnapshots }, index);
    const total = index.items.length + index.missing.length;
    await report('finishing', { done: total, total });
    await inTime(async (work) => {
      await repository?.requireSnapshots(listSnapshots(index), work);
      await directory.writeIndex(index, work.signal);
      await directory.writeLabel(finished, work.signal);
    });
    await cleanUp((work) =>
      remove(place, finished, (siblings) => listExpired(siblings, finished, spec), work),
    );
    garbage.hasFailed = index.missing.length > 0;
    return { label: finished, index, warning: notes[0] };
  } finally {
    await settled;
    // Prunes even after a failure, because the data of failed runs may be what fills the destination.
    if (chosen?.isNew === false && (garbage.hasRemoved || garbage.hasFailed) && !signal.aborted)
      await cleanUp(async (work) => report('pruning').then(() => repository?.prune(work)));
  }
}

function listSnapshots({ store, items }: BackupIndex): readonly string[] {
  return [store, ...items].flatMap(({ restic }) => restic?.snapshot ?? []);
}

function finishLabel(label: BackupHeader, { store, items, missing }: BackupIndex): BackupHeader {
  const files = [store, ...items];
  const sizeBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
  const addedBytes = store.restic && files.reduce((sum, { restic }) => sum + (restic?.addedBytes ?? 0), 0);
  const state = listMissingBackupItems({ items, missing }).length === 0 ? 'Complete' : 'Partial';
  const captures = items.filter(({ kind }) => kind !== 'Image').map(({ capture }) => capture);
  const { consistency } = captures.length === 0 ? {} : combineCaptures(captures);
  const format = items.some(({ restic }) => restic?.pieces !== undefined)
    ? backupHeaderFormats.Pieces
    : label.format;
  return { ...label, format, state, sizeBytes, addedBytes, consistency };
}

/**
 * Removes the backups that `choose` picks from `current`'s schedule, and the repositories that only they use. A backup's
 * summary file goes last, so that the next run can finish an interrupted removal. Repositories that stay need a later prune.
 * Returns whether there were any.
 */
async function removeBackups(
  place: RepositoryLocation,
  current: BackupHeader,
  choose: (siblings: readonly BackupHeader[]) => readonly BackupHeader[],
  work: ResticOperationOptions,
): Promise<boolean> {
  const { backupStore } = place;
  const { signal, onProgress } = work;
  const labels = await listBackups(backupStore, signal);
  const chosen = choose(listBackupsOfSameSchedule(labels, current));
  const remaining = [current, ...labels.filter((one) => !chosen.includes(one))];
  const listShared = ({ imageSnapshots = [] }: BackupHeader): readonly string[] => imageSnapshots;
  const directoryOf = ({ id }: BackupHeader): BackupDirectory => new BackupDirectory(backupStore, id);
  for (const one of chosen) await directoryOf(one).invalidate(one, signal);
  for (const [name, users] of Map.groupBy(chosen, ({ repository }) => repository)) {
    if (!isRepositoryName(name)) continue;
    const repository = new Repository(place, name);
    if (!remaining.some((one) => one.repository === name))
      await repository.files.removeAll(signal, onProgress);
    // Only the current repository is edited. An older one may have another key or be damaged, and goes with its last backup.
    else if (name === current.repository)
      await repository.forget(
        users.map(({ id }) => id),
        work,
        { also: users.flatMap(listShared), kept: remaining.flatMap(listShared) },
      );
  }
  for (const one of chosen) {
    await directoryOf(one).remove(signal);
    onProgress?.();
  }
  return chosen.length > 0;
}
