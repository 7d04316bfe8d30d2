import { isCoveredBy, type CoveringRun } from './covered-code.ts';
import type { LastPass } from './records.ts';

export interface ReleaseHistory {
  /** The commits after the previous release, up to the one that is to be released. */
  readonly commits: ReadonlySet<string>;
  /** The files that differ between this commit and the one that is to be released. */
  readonly listChangedSince: (commit: string) => readonly string[];
}

/** Returns why the run has to pass again before a release, or undefined if its pass counts. */
export function evaluatePass(
  run: CoveringRun & { readonly digest: string },
  pass: LastPass | undefined,
  { commits, listChangedSince }: ReleaseHistory,
): string | undefined {
  if (pass?.at === undefined) return 'no pass is on record';
  if (pass.commit === undefined) return `its pass of ${pass.at} names no commit`;
  const short = pass.commit.slice(0, 8);
  if (!commits.has(pass.commit)) return `it passed at ${short}, which is not a commit of this release`;
  const [first, ...more] = listChangedSince(pass.commit).filter((file) => isCoveredBy(run, file));
  // The digest also changes when one of its test files is removed.
  if (first === undefined)
    return pass.files === run.digest ? undefined : `its test files are not those that passed at ${short}`;
  return `changed since its pass at ${short}: ${first}${more.length > 0 ? ` and ${more.length} more` : ''}`;
}
