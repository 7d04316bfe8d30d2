import type { GitRepository } from '../generated/git-repository.ts';

/** On the objects of a GitRepository: its name. */
export const gitRepositoryLabel = 'muster.dev/git-repository';
/** On a GitRepository: each new value has it fetched at once. */
export const syncRequestAnnotation = 'muster.dev/sync-request';
/** Below it, as NAMESPACE/NAME, every member answers webhooks. */
export const webhookPath = '/muster/v1/git';

export interface GitRequest {
  readonly spec: Pick<GitRepository['spec'], 'branch' | 'commit' | 'path' | 'signedBy' | 'tag' | 'url'>;
  /** What its Secret has, decoded. */
  readonly secret: Readonly<Record<string, string>>;
  /** The `gitServers` of the Cluster. */
  readonly servers: readonly string[];
  /** The commit that the caller has already. */
  readonly known: string | undefined;
  /** Which files of a plain folder count, by their path within it. */
  readonly isManifest: (file: string) => boolean;
}

export interface GitCommit {
  readonly id: string;
  readonly author: string;
  readonly subject: string;
}

export interface GitContent {
  readonly commit: GitCommit;
  /** Named from the root of the repository. What kustomize has built is one file, named as the kustomization. */
  readonly files: readonly { readonly file: string; readonly text: string }[];
  /** Then the lines of that file are nobody's. */
  readonly isBuilt: boolean;
}

export interface GitFetcher {
  /** Undefined while the known commit is the one that is asked for. Rejects with a `GitError`, or the signal's reason. */
  fetch(request: GitRequest, signal: AbortSignal): Promise<GitContent | undefined>;
}

/** All but the first take a person. */
export type GitErrorReason = 'FetchFailed' | 'CommitRefused' | 'Misconfigured' | 'NotSigned';

/** Its message is for whoever may read the GitRepository: it has no secret in it. */
export class GitError extends Error {
  override readonly name = 'GitError';
  readonly reason: GitErrorReason;

  constructor(reason: GitErrorReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

export function shortenCommit(id: string): string {
  return id.slice(0, 10);
}
