import type { GitContent, GitError } from '../../api/cluster/git.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import type { Kinds } from '../kinds.ts';
import type { FileProblem } from '../plan-directory.ts';
import type { Pruning } from '../prune-objects.ts';
import type { Finding } from './apply-objects.ts';
import type { CommitPlan } from './plan-commit.ts';
import type { StoredCommit } from './stored-commit.ts';

/** How the last fetch has ended. */
export interface Fetched extends Omit<StoredCommit, 'content'> {
  readonly generation: number | undefined;
  readonly syncRequest: string | undefined;
  /** The newest that is known; absent where that is the one which is kept. */
  readonly content: GitContent | undefined;
  readonly error?: GitError;
}

/** The commit that the cluster is held to. */
export interface Kept {
  readonly stored: StoredCommit;
  readonly plan: CommitPlan;
  readonly kinds: Kinds;
  /** Once all of it was, whatever differs is drift. */
  isApplied: boolean;
  /** Until then, for its Event: the objects by what was done to them. */
  readonly done: Record<'changed' | 'created', string[]>;
  /** The last one, and after which fetch it took place. */
  pruning?: Pruning & { readonly after: Fetched | undefined };
}

export interface Refusal {
  /** What of `Fetched` it is about. */
  readonly about: string;
  readonly problems: readonly FileProblem[];
  readonly tries: number;
  readonly retryAtMs: number;
}

/** What a leader remembers of a repository. The next one starts from the stored commit. */
export interface RepositoryState {
  /** As the last pass has read it. */
  repository: GitRepository;
  kept: Kept | undefined;
  readonly findings: Map<string, Finding>;
  fetched?: Fetched;
  refusal?: Refusal | undefined;
  healedAtMs?: number;
  /** In a row. */
  readonly failures: { fetches: number; passes: number };
}
