// Each run of restic loads the index of its whole repository, so a repository takes only so many disks. See ADR 285.
import type { BackupIndex } from '../backup-index.ts';

export interface AssignmentFacts {
  /** The usable repositories, in the order in which they are filled. */
  readonly names: readonly string[];
  readonly last: Pick<BackupIndex, 'items' | 'missing'> | undefined;
  readonly maxDisks: number;
  readonly nameNew: () => string;
}

export interface Assignment {
  /** The given repositories, followed by the new ones. */
  readonly names: readonly string[];
  /** The repository of each disk, by its UID. */
  readonly repositories: ReadonlyMap<string, string>;
}

export const disksPerRepository = 32;
/** Their names must fit into a backup's label. */
const maxRepositories = 200;

/**
 * A disk stays where its earlier data is. From a repository that an earlier release has overfilled, only one repository's worth
 * leaves in each run, because a disk that moves is read and stored whole.
 */
export function assignRepositories(
  uids: readonly string[],
  { names, last, maxDisks, nameNew }: AssignmentFacts,
): Assignment {
  const former = new Map([
    ...(last?.items ?? []).map(({ uid, restic }) => [uid, restic?.repository] as const),
    ...(last?.missing ?? []).map(({ uid, repository }) => [uid, repository] as const),
  ]);
  const counts = new Map(names.map((name) => [name, 0]));
  const repositories = new Map<string, string>();
  const assign = (uid: string, name: string): void => {
    repositories.set(uid, name);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  };
  let movesLeft = counts.size < maxRepositories ? maxDisks : 0;
  for (const uid of uids) {
    const name = former.get(uid) ?? '';
    const count = counts.get(name);
    if (count === undefined) continue;
    if (count >= maxDisks && movesLeft > 0) movesLeft -= 1;
    else assign(uid, name);
  }
  for (const uid of uids.filter((one) => !repositories.has(one))) {
    const [open] = [...counts].find(([, count]) => count < maxDisks) ?? [];
    assign(uid, open ?? (counts.size < maxRepositories ? nameNew() : findEmptiest(counts)));
  }
  return { names: [...counts.keys()], repositories };
}

function findEmptiest(counts: ReadonlyMap<string, number>): string {
  const [name] = [...counts].reduce((least, one) => (one[1] < least[1] ? one : least));
  return name;
}
