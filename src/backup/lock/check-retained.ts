import { listOpeningPaths } from '../backup-directory.ts';
import { listRepositories, type BackupHeader } from '../backup-index.ts';
import type { FileVersion } from '../backup-store.ts';
import { chooseVersionsToLock, isPrunable } from './choose-versions.ts';
import { findTopDirectory } from './compare-lists.ts';
import type { LockedFile } from './version-list.ts';

export interface RetainedBackup {
  readonly label: BackupHeader;
  /** The paths of its own files and its restic snapshots. Undefined if its index cannot be read, as after a key change. */
  readonly needs: readonly string[] | undefined;
}

export interface BucketState {
  /** Every version in the directories of the retained backups and their repositories. */
  readonly found: readonly FileVersion[];
  /** The files of the last list. */
  readonly known: readonly LockedFile[];
  readonly currentRepositories: readonly string[];
}

export interface CheckedBackups {
  /** Those that can still be restored. */
  readonly backups: readonly RetainedBackup[];
  readonly files: readonly LockedFile[];
  /** What someone else has done to them. */
  readonly findings: readonly string[];
}

const nameVersion = ({ path, versionId }: FileVersion | LockedFile): string => `${path} ${versionId}`;

/** Decides which retained backups are whole, and which versions keep them so. */
export function checkRetainedBackups(
  retained: readonly RetainedBackup[],
  { found, known, currentRepositories }: BucketState,
): CheckedBackups {
  const existing = new Set(found.map(nameVersion));
  const current = new Set(found.filter(({ isCurrent }) => isCurrent).map(nameVersion));
  const available = new Map(chooseVersionsToLock(found, known, []).map((file) => [file.path, file]));
  const knownIn = Map.groupBy(known, ({ path }) => findTopDirectory(path));
  const hasLostFile = (directory: string): boolean =>
    (knownIn.get(directory) ?? []).some((file) => !existing.has(nameVersion(file)));
  const isHidden = (path: string): boolean => {
    const file = available.get(path);
    return file !== undefined && !current.has(nameVersion(file));
  };
  // A prune takes the data of a deleted snapshot for unused.
  const listPossiblyPruned = ({ label, needs = [] }: RetainedBackup): readonly string[] => {
    const hidden = new Set(needs.filter(isHidden).map(findTopDirectory));
    return listRepositories(label).filter((name) => hidden.has(name));
  };
  const isLost = (backup: RetainedBackup): boolean => {
    const { label, needs = listOpeningPaths(label) } = backup;
    return (
      needs.some((path) => !available.has(path)) ||
      hasLostFile(label.id) ||
      listPossiblyPruned(backup).some(hasLostFile)
    );
  };

  const backups = retained.filter((one) => !isLost(one));
  const keepingPruned = new Set(
    backups.flatMap((one) => (one.needs ? listPossiblyPruned(one) : listRepositories(one.label))),
  );
  const prunable = currentRepositories.filter((name) => !keepingPruned.has(name));
  const ids = new Set(backups.map(({ label }) => label.id));
  const repositories = new Set(backups.flatMap(({ label }) => listRepositories(label)));
  const knownPaths = new Set(known.map(({ path }) => path));
  // A file that appears beside those of a listed backup is not Muster's, and would make its lists conflict.
  const files = chooseVersionsToLock(found, known, prunable).filter(({ path }) => {
    const directory = findTopDirectory(path);
    return (
      repositories.has(directory) || (ids.has(directory) && (knownPaths.has(path) || !knownIn.has(directory)))
    );
  });

  const currentPaths = new Set(found.filter(({ isCurrent }) => isCurrent).map(({ path }) => path));
  const isPruned = (path: string): boolean =>
    isPrunable(path, currentRepositories) && !currentPaths.has(path);
  const needed = new Set(backups.flatMap(({ needs = [] }) => needs));
  const changed = files.filter(({ path }) => isHidden(path) && (needed.has(path) || !isPruned(path)));
  const lost = retained.filter((one) => !backups.includes(one));
  return { backups, files, findings: [...describeLost(lost), ...describeChanged(changed, backups)] };
}

function describeLost([first, ...others]: readonly RetainedBackup[]): readonly string[] {
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return [
    `backup ${first.label.id}${more} cannot be restored, because files are missing that were not locked`,
  ];
}

function describeChanged(
  files: readonly LockedFile[],
  backups: readonly RetainedBackup[],
): readonly string[] {
  const path = files[0]?.path;
  if (path === undefined) return [];
  const owner = backups.find(({ needs }) => needs?.includes(path))?.label.id;
  const example = owner === undefined ? path : `${path} of backup ${owner}`;
  return [
    `someone has deleted or overwritten ${files.length} of the retained backups' objects, such as ${example}; their locked versions are kept`,
  ];
}
