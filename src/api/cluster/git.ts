import type { GitRepository } from '../generated/git-repository.ts';

/** A label on the objects of a GitRepository: its name. */
export const gitRepositoryLabel = 'muster.dev/git-repository';
/** An annotation on a GitRepository: each new value triggers an immediate fetch. */
export const syncRequestAnnotation = 'muster.dev/sync-request';
/** Every member accepts webhooks at NAMESPACE/NAME below this path. */
export const webhookPath = '/muster/v1/git';

export interface GitRequest {
  readonly spec: Pick<GitRepository['spec'], 'branch' | 'commit' | 'path' | 'signedBy' | 'tag' | 'url'>;
  /** The decoded data of the repository's Secret. */
  readonly secret: Readonly<Record<string, string>>;
  /** The `gitServers` of the Cluster. */
  readonly servers: readonly string[];
  /** The commit that the caller already has. */
  readonly known: string | undefined;
  /** Selects the manifests of a plain directory, by their relative path. */
  readonly isManifest: (file: string) => boolean;
}

export interface GitCommit {
  readonly id: string;
  readonly author: string;
  readonly subject: string;
}

export interface GitContent {
  readonly commit: GitCommit;
  /** Keyed by path from the repository's root. The output of kustomize is one file, named after the kustomization. */
  readonly files: readonly {
    readonly file: string;
    readonly text: string;
    /** Set if the file is not Unicode text. */
    readonly encodingProblem?: { readonly line?: number; readonly problem: string };
  }[];
  /** The files are kustomize output, so their line numbers match no source. */
  readonly isBuilt: boolean;
}

export interface GitFetcher {
  /** Returns undefined if the requested commit is the known one. Rejects with a `GitError` or the signal's reason. */
  fetch(request: GitRequest, signal: AbortSignal): Promise<GitContent | undefined>;
}

/** All reasons except `FetchFailed` need user action. */
export type GitErrorReason = 'FetchFailed' | 'CommitRefused' | 'Misconfigured' | 'NotSigned';

/** The message is shown to any user who can read the GitRepository, so it must not contain secrets. */
export class GitError extends Error {
  override readonly name = 'GitError';
  readonly reason: GitErrorReason;

  constructor(reason: GitErrorReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

export function describeCommit({ id, author, subject }: GitCommit): string {
  return `${shortenCommit(id)} ${JSON.stringify(subject)} by ${JSON.stringify(author)}`;
}

export function shortenCommit(id: string): string {
  return id.slice(0, 10);
}

/** The reason of `Drifted` while a revert or a pruning waits because it would erase data. The message has one line for each. */
export const erasureWithheldReason = 'ErasureWithheld';

/**
 * A condition of a GitRepository while it backs off from a field that another writer keeps changing. Also the reason of
 * its `Ready`, and of a Member's `ManifestProblems`.
 */
export const contestedCondition = 'Contested';

/** Of a GitRepository: everything that it applied has reached its desired state. */
export const healthyCondition = 'Healthy';
/** The reason of `Healthy` while no object has failed, but some are still on their way. */
export const progressingReason = 'Progressing';
/** The reason of `Ready` while a commit waits for a repository of `spec.dependsOn` that is still on its way. */
export const waitingForDependencyReason = 'WaitingForDependency';
