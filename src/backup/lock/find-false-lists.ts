import { describeError } from '../../base/describe-error.ts';
import type { BackupHeader } from '../backup-index.ts';
import type { VersionRef, VersionedStore } from '../backup-store.ts';
import { isTransient } from '../s3-retry.ts';
import { agreeOnBackup, indexClaims } from './compare-lists.ts';
import { findVersionLists, readListedBackups, readVersionList, type VersionList } from './version-list.ts';

interface Comparison extends Pick<VersionList, 'backups' | 'files'> {
  /** The lists that earlier runs have found to agree, so that a run reads only those that are new or false. */
  readonly compared: readonly string[];
  readonly nowMs: number;
  readonly report: (progress: string) => Promise<void>;
}

/** Compares the bucket's unexpired lists with the one that a run is about to write. */
export async function findFalseLists(
  versions: VersionedStore,
  { backups, files, compared, nowMs, report }: Comparison,
  signal: AbortSignal,
): Promise<Pick<VersionList, 'agreeing'> & { readonly conflicts: readonly string[] }> {
  // The other lists have been through JSON, which drops undefined fields.
  const own = indexClaims({ backups: JSON.parse(JSON.stringify(backups)) as BackupHeader[], files }); // a copy
  async function findConflict(list: VersionRef): Promise<string | undefined> {
    await report(`locking: comparing ${list.path}`);
    try {
      const shared = (await readListedBackups(versions, list, signal)).filter(({ id }) =>
        own.backups.has(id),
      );
      if (shared.length === 0) return undefined;
      const other = indexClaims(await readVersionList(versions, list, signal));
      const disputed = shared.find(({ id }) => !agreeOnBackup(own, other, id));
      return disputed && `the list ${list.path} names other versions of backup ${disputed.id}`;
    } catch (error) {
      // A list that nobody can read must not end the locking.
      if (isTransient(error) && !(error instanceof RangeError)) throw error;
      return `cannot read the list ${list.path}: ${describeError(error)}`;
    }
  }
  const known = new Set(compared);
  const agreeing: string[] = [];
  const conflicts: string[] = [];
  for (const list of (await findVersionLists(versions, signal)).filter(({ untilMs }) => untilMs > nowMs)) {
    const name = `${list.path} ${list.versionId}`;
    const conflict = known.has(name) ? undefined : await findConflict(list);
    if (conflict === undefined) agreeing.push(name);
    else conflicts.push(conflict);
  }
  return { agreeing, conflicts };
}
