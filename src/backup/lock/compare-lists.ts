// Anyone with the bucket's credentials can add a list, and on some servers give it any time. So nothing in the bucket tells
// which of two conflicting lists is genuine. See ADR 270.
import { isDeepStrictEqual } from 'node:util';
import { listRepositories, type BackupHeader } from '../backup-index.ts';
import type { LockedFile, VersionList } from './version-list.ts';

/** What a list says about its backups. It may omit the data of a repository, unless another list names other versions of it. */
export interface Claims {
  readonly backups: ReadonlyMap<string, BackupHeader>;
  /** The files by their top directory, and then by their path. */
  readonly directories: ReadonlyMap<string, ReadonlyMap<string, LockedFile>>;
}

export function findTopDirectory(path: string): string {
  return path.replace(/\/.*/s, '');
}

/** These files are most of a list, and are shared by the backups of a repository. */
export function isRepositoryData(path: string): boolean {
  return /^[^/]+\.restic\/(data|index)\//.test(path);
}

export function indexClaims({ backups, files }: Pick<VersionList, 'backups' | 'files'>): Claims {
  const groups = [...Map.groupBy(files, ({ path }) => findTopDirectory(path))];
  return {
    backups: new Map(backups.map((label) => [label.id, label])),
    directories: new Map(groups.map(([name, own]) => [name, new Map(own.map((file) => [file.path, file]))])),
  };
}

/** Both lists have the backup. Its own files never change. Its repositories gain and lose files, but none is overwritten. */
export function agreeOnBackup(one: Claims, other: Claims, id: string): boolean {
  const label = one.backups.get(id);
  const agreeOnSharedFiles = (directory: string): boolean =>
    [...(other.directories.get(directory)?.values() ?? [])].every(
      ({ path, versionId }) =>
        (one.directories.get(directory)?.get(path)?.versionId ?? versionId) === versionId,
    );
  const listOwnPaths = ({ directories }: Claims): ReadonlySet<string> => new Set(directories.get(id)?.keys());
  return (
    isDeepStrictEqual(label, other.backups.get(id)) &&
    isDeepStrictEqual(listOwnPaths(one), listOwnPaths(other)) &&
    agreeOnSharedFiles(id) &&
    listRepositories(label).every(agreeOnSharedFiles)
  );
}

/** Groups the lists that have the backup, so that those of a group agree on it. Several groups are a conflict. */
export function groupAgreeingLists<List extends Claims>(
  lists: readonly List[],
  id: string,
): readonly (readonly List[])[] {
  const groups: List[][] = [];
  for (const list of lists.filter(({ backups }) => backups.has(id))) {
    const group = groups.find((members) => members.every((member) => agreeOnBackup(member, list, id)));
    if (group === undefined) groups.push([list]);
    else group.push(list);
  }
  return groups;
}
