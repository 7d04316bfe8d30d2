import { combineCaptures } from '../api/capture/consistency.ts';
import type { BackupScheduleSpec } from '../api/generated/backup-schedule.ts';
import { describeError } from '../base/describe-error.ts';
import { BackupDirectory } from './backup-directory.ts';
import {
  backupHeaderFormats,
  type BackupIndex,
  type BackupHeader,
  listMissingBackupItems,
  listRepositories,
  type BackupSubject,
  nameSubject,
} from './backup-index.ts';
import { createFullWriter, createIncrementalWriter, type DiskWarning } from './backup-writer.ts';
import { removeBackups } from './remove-backups.ts';
import { BackupRepositories } from './restic/backup-repositories.ts';
import { chooseRepositories } from './restic/choose-repositories.ts';
import { findRestic } from './restic/launch-restic.ts';
import { Repository, type RepositoryLocation, type ResticOperationOptions } from './restic/repository.ts';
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
  /** Absent while a member of an earlier release may run the schedule, which knows only one repository. */
  readonly disksPerRepository?: number | undefined;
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
  const chosen = isIncremental
    ? await inTime((work) => chooseRepositories(place, run.label, work))
    : undefined;
  if (chosen?.damage !== undefined)
    warn(
      'RepositoryDamaged',
      `starting a new repository; run "muster backup verify" on earlier backups, because ${chosen.damage}`,
    );
  const repositories = chosen && new BackupRepositories({ place, label: run.label, chosen, signal, inTime });
  const label = repositories?.label ?? run.label;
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
  // Write our summary before removing interrupted backups, so that their repositories stay referenced. If that fails, as on a
  // full disk, remove them first.
  await inTime((work) =>
    directory
      .writeLabel(label, work.signal)
      .catch(() => removeUnfinished(work).then(() => directory.writeLabel(label, work.signal))),
  );
  await cleanUp(removeUnfinished);
  // Meanwhile the store is tested and the first disks are captured.
  repositories?.create();
  const notes: string[] = [];
  const warnOf = (subject: BackupSubject, { reason, message }: DiskWarning): void => {
    warn(reason, `${nameSubject(subject)}: ${message}`);
    if (reason === 'ChangeMissed') notes.push(`${nameSubject(subject)}: ${message}`);
  };
  const { last } = chosen ?? {};
  const lastIndex = last && (await inTime((work) => readLastIndex(place, last, work)));
  const savedImages =
    chosen?.existing.has(chosen.main) === true && run.sharesImages === true
      ? await inTime((work) => listSavedImages(new Repository(place, chosen.main), last, lastIndex, work))
      : [];
  const writer = repositories
    ? createIncrementalWriter(deps, { repositories, savedImages, warn: warnOf })
    : createFullWriter(deps, directory);
  const prepare = async (subjects: readonly BackupSubject[]): Promise<void> => {
    if (repositories === undefined || run.disksPerRepository === undefined) return;
    repositories.assign(subjects, lastIndex, run.disksPerRepository);
    if (listRepositories(repositories.label).length === listRepositories(label).length) return;
    await inTime((work) => directory.writeLabel(repositories.label, work.signal));
    repositories.create();
  };
  try {
    const request = { writer, prepare, schedule: label.schedule, selection: spec, report };
    const taken = await takeBackup(deps, request, signal);
    const missing = taken.missing.map((one) => ({ ...one, repository: repositories?.nameOf(one) }));
    const index = { ...taken, missing };
    const imageSnapshots = repositories && run.sharesImages === true ? listImageSnapshots(index) : undefined;
    const finished = finishLabel({ ...(repositories?.label ?? label), imageSnapshots }, index);
    const total = index.items.length + index.missing.length;
    await report('finishing', { done: total, total });
    await inTime(async (work) => {
      await repositories?.requireSnapshots(index, work);
      await directory.writeIndex(index, work.signal);
      await directory.writeLabel(finished, work.signal);
    });
    await cleanUp((work) =>
      remove(place, finished, (siblings) => listExpired(siblings, finished, spec), work),
    );
    garbage.hasFailed = index.missing.length > 0;
    return { label: finished, index, warning: notes[0] };
  } finally {
    await repositories?.waitUntilCreated();
    // Prunes even after a failure, because the data of failed runs may be what fills the destination.
    if ((chosen?.existing.size ?? 0) > 0 && (garbage.hasRemoved || garbage.hasFailed) && !signal.aborted)
      await cleanUp(async (work) => report('pruning').then(() => repositories?.prune(work)));
  }
}

/** Damage to the last backup must not fail the next. */
function readLastIndex(
  { backupStore, key }: RepositoryLocation,
  last: BackupHeader,
  { signal }: ResticOperationOptions,
): Promise<BackupIndex | undefined> {
  return new BackupDirectory(backupStore, last.id, key).readIndex(signal).catch(() => undefined);
}

function finishLabel(label: BackupHeader, { store, items, missing }: BackupIndex): BackupHeader {
  const files = [store, ...items];
  const sizeBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
  const addedBytes = store.restic && files.reduce((sum, { restic }) => sum + (restic?.addedBytes ?? 0), 0);
  const state = listMissingBackupItems({ items, missing }).length === 0 ? 'Complete' : 'Partial';
  const captures = items.filter(({ kind }) => kind !== 'Image').map(({ capture }) => capture);
  const { consistency } = captures.length === 0 ? {} : combineCaptures(captures);
  return { ...label, format: chooseOldestFormat(label, items), state, sizeBytes, addedBytes, consistency };
}

/** So that as many releases as possible can read the backup. */
function chooseOldestFormat(label: BackupHeader, items: BackupIndex['items']): BackupHeader['format'] {
  if (label.moreRepositories !== undefined) return backupHeaderFormats.Spread;
  return items.some(({ restic }) => restic?.pieces !== undefined) ? backupHeaderFormats.Pieces : label.format;
}
