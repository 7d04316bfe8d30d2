import type { GitContent, GitError } from '../../api/cluster/git.ts';
import type { GitRepository, GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import type { FightLedger } from '../fights/fight-ledger.ts';
import type { KindResolver } from '../kinds.ts';
import type { PruneResult } from '../prune-objects.ts';
import type { CachedApplyResult } from './apply-objects.ts';
import type { WithheldErasure } from './erasure.ts';
import type { DependencyWait } from './find-dependency-wait.ts';
import type { CommitPlan } from './plan-commit.ts';
import type { StoredCommit } from './stored-commit.ts';

/** The result of the last fetch. */
export interface LastFetchResult extends Omit<StoredCommit, 'content'> {
  /** The value of `fetchesBegun` just after this fetch began. */
  readonly serial: number;
  readonly generation: number | undefined;
  readonly syncRequest: string | undefined;
  /** The newest known commit. Absent if that is the stored one. */
  readonly content: GitContent | undefined;
  readonly error?: GitError;
}

/** The commit that the cluster enforces. */
export interface EnforcedCommit {
  readonly stored: StoredCommit;
  readonly plan: CommitPlan;
  readonly kinds: KindResolver;
  /** Identifies the keys that its Secrets were decrypted with. */
  readonly keysId: string;
  /** Set once the commit has been fully applied. Later differences are drift. */
  isApplied: boolean;
  /** The objects that were changed or created until the commit was fully applied, for the commit's Event. */
  readonly done: Record<'changed' | 'created', string[]>;
  pruning?: CommitPruning;
}

/** The result of the last pruning. */
export interface CommitPruning extends PruneResult {
  readonly reasons: NonNullable<GitRepositoryStatus['leftOverReasons']>;
  /** The fetch that it followed. */
  readonly after: LastFetchResult | undefined;
}

export type ApprovalHold = NonNullable<GitRepositoryStatus['held']>;

export interface CommitRejection {
  /** Identifies the fetch result that was rejected. */
  readonly about: string;
  readonly problems: readonly Diagnostic[];
  /** Set if the commit has no problems, and waits for approval. */
  readonly hold?: ApprovalHold;
  /** Set if the commit has not been checked yet, because of `spec.dependsOn`. */
  readonly wait?: DependencyWait;
  readonly tries: number;
  readonly retryAtMs: number;
}

/** The leader's in-memory state of a repository. A new leader starts from the stored commit. */
export interface RepositoryState {
  /** The object as the last reconcile read it. */
  repository: GitRepository;
  kept: EnforcedCommit | undefined;
  readonly findings: Map<string, CachedApplyResult>;
  readonly fights: FightLedger;
  fetched?: LastFetchResult;
  fetchesBegun: number;
  /** The writes that the last pass withheld because they would erase data, by object key. */
  withheld: ReadonlyMap<string, WithheldErasure>;
  refusal?: CommitRejection | undefined;
  healedAtMs?: number;
  /** Until then, instances may not have reported on a Secret, ConfigMap or Profile that the commit has changed. */
  settlesAtMs?: number;
  /** The number of consecutive failures. */
  readonly failures: { fetches: number; passes: number };
}
