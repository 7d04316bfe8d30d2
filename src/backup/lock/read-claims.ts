import { describeError } from '../../base/describe-error.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { mapConcurrently } from '../../runtime/map-concurrently.ts';
import type { VersionedStore } from '../backup-store.ts';
import { indexClaims, isRepositoryData, type Claims } from './compare-lists.ts';
import {
  readVersionList,
  type LockedFile,
  type StoredVersionList,
  type VersionList,
} from './version-list.ts';

export interface ReadList extends Claims, Pick<VersionList, 'needs'> {
  readonly stored: StoredVersionList;
  readonly digest: string;
}

export const parallelRequests = 8;
const maxShownGroups = 10;
const maxShownLists = 3;

/** Reads lists for a comparison, without holding the data files of each in memory. With `skip`, an unreadable one is left out. */
export async function readClaims(
  versions: VersionedStore,
  lists: readonly StoredVersionList[],
  signal: AbortSignal,
  skip?: (problem: string) => void,
): Promise<readonly ReadList[]> {
  const firstVersions = new Map<string, string>();
  const disputed = new Set<string>();
  const keep = ({ path, versionId }: LockedFile): boolean => {
    if (!isRepositoryData(path)) return true;
    if (!firstVersions.has(path)) firstVersions.set(path, versionId);
    if (firstVersions.get(path) !== versionId) disputed.add(path);
    return disputed.has(path);
  };
  async function readOne(stored: StoredVersionList): Promise<ReadList | undefined> {
    try {
      const content = await readVersionList(versions, stored, signal, keep);
      return { ...indexClaims(content), stored, digest: content.digest, needs: content.needs };
    } catch (error) {
      if (skip === undefined || signal.aborted) throw error;
      skip(`cannot read ${stored.path}: ${describeError(error)}`);
      return undefined;
    }
  }
  async function readAll(): Promise<readonly ReadList[]> {
    const results = await mapConcurrently(lists, parallelRequests, readOne);
    const byList = new Map(results.map((one) => [one?.stored, one]));
    return lists.flatMap((stored) => byList.get(stored) ?? []);
  }
  const read = await readAll();
  // The lists that were read before a dispute was found lack those files.
  return disputed.size === 0 ? read : readAll();
}

/** Names the last lists of each group, because a user most likely has the digest of a recent run. */
export function describeConflict(id: string, groups: readonly (readonly ReadList[])[]): string {
  const lines = groups
    .slice(0, maxShownGroups)
    .flatMap((group, index) => [
      `  version ${index + 1} is in ${group.length === 1 ? 'this list' : `${group.length} lists, including`}:`,
      ...group.slice(-maxShownLists).map(({ digest, stored }) => `    ${digest} ${stored.path}`),
    ]);
  return [
    `the locked lists name ${groups.length} different versions of backup ${sanitizeLine(id)}, so someone has added a false one; ` +
      'pass --list-digest with a digest that you have kept outside the cluster',
    ...lines,
  ].join('\n');
}
