import { describeError } from '../../base/describe-error.ts';
import { mapConcurrently } from '../../runtime/map-concurrently.ts';
import type { VersionRef, VersionedStore } from '../backup-store.ts';
import { statusOf } from '../s3-retry.ts';
import { findTopDirectory } from './compare-lists.ts';
import { parallelRequests, type ReadList } from './read-claims.ts';

/** Takes the agreeing lists of a backup. Returns undefined if a part of it has no lock, or the server does not tell. */
export type ReadLockEnd = (id: string, lists: readonly ReadList[]) => Promise<number | undefined>;

/**
 * A backup is locked for as long as a list of it, its own files and its restic snapshots are. The server is asked for each of
 * them. The data that it shares with other backups would take a request for every 16 MiB, so the list's date stands for that.
 */
export function createLockEndReader(
  versions: VersionedStore,
  signal: AbortSignal,
  warn: (line: string) => void,
): ReadLockEnd {
  const ends = new Map<string, Promise<number>>();
  function readEnd(version: VersionRef): Promise<number> {
    const key = `${version.path} ${version.versionId}`;
    const end = ends.get(key) ?? versions.readLock(version, signal);
    ends.set(key, end);
    return end;
  }
  async function readBackupEnd(id: string, lists: readonly ReadList[]): Promise<number> {
    const paths = new Set(
      lists.flatMap(({ directories, needs }) => [
        ...(directories.get(id)?.keys() ?? []),
        ...(needs.get(id) ?? []),
      ]),
    );
    const fileEnds = await mapConcurrently([...paths], parallelRequests, async (path) => {
      const file = lists
        .map(({ directories }) => directories.get(findTopDirectory(path))?.get(path))
        .find(Boolean);
      return file === undefined ? 0 : readEnd(file);
    });
    const listEnds = await mapConcurrently(lists, parallelRequests, async ({ stored }) =>
      Math.min(stored.untilMs, await readEnd(stored)),
    );
    return fileEnds.reduce((earliest, end) => Math.min(earliest, end), Math.max(...listEnds));
  }
  let isDenied = false;
  return async (id, lists) => {
    try {
      return isDenied ? undefined : (await readBackupEnd(id, lists)) || undefined;
    } catch (error) {
      signal.throwIfAborted();
      isDenied = statusOf(error) === 403;
      warn(
        isDenied
          ? 'note: without the permission s3:GetObjectRetention, the ends of the locks are unknown'
          : `warning: cannot read the locks of a backup: ${describeError(error)}`,
      );
      return undefined;
    }
  };
}
