import { secrets } from '../../api/builtin.ts';
import { GitError, syncRequestAnnotation, type GitFetcher } from '../../api/cluster/git.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { listAllowedServers } from '../../api/cluster/git-servers.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';
import { isManifest } from '../../documents/is-manifest.ts';
import type { LastFetchResult, RepositoryState } from './repository-state.ts';

export interface FetchDeps {
  readonly clusterApi: Pick<ClusterReader, 'get'>;
  readonly git: GitFetcher;
}

/** Fetches from the Git server. A failure is returned in the result, not thrown. */
export async function fetchRepository(
  { clusterApi, git }: FetchDeps,
  { repository, fetched, fetchesBegun, kept }: RepositoryState,
  signal: AbortSignal,
): Promise<LastFetchResult> {
  const { spec, metadata } = repository;
  const { url, branch, tag, commit, path, signedBy, secretName } = spec;
  const asked = sha256Hex(JSON.stringify([url, branch, tag, commit, path, signedBy]));
  const desired = {
    serial: fetchesBegun,
    asked,
    path,
    generation: metadata.generation,
    syncRequest: metadata.annotations?.[syncRequestAnnotation],
  };
  const content = fetched?.asked === asked ? fetched.content : undefined;
  const known = (content ?? (kept?.stored.asked === asked ? kept.stored.content : undefined))?.commit.id;
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  const servers = listAllowedServers(cluster, repository);
  const secret = await readSecret(clusterApi, repository, signal);
  try {
    if (secret === undefined)
      throw new GitError('Misconfigured', `the Secret "${secretName}" does not exist`);
    return {
      ...desired,
      content: (await git.fetch({ spec, secret, servers, known, isManifest }, signal)) ?? content,
    };
  } catch (error) {
    signal.throwIfAborted();
    return {
      ...desired,
      content,
      error: error instanceof GitError ? error : new GitError('FetchFailed', describeError(error)),
    };
  }
}

async function readSecret(
  clusterApi: FetchDeps['clusterApi'],
  { metadata, spec: { secretName: name } }: GitRepository,
  signal: AbortSignal,
): Promise<Readonly<Record<string, string>> | undefined> {
  if (name === undefined) return {};
  const secret = await clusterApi.get(secrets, { ...metadata, name }, signal);
  const entries = Object.entries(secret?.data ?? {});
  return secret && Object.fromEntries(entries.map(([key, value]) => [key, decodeSecretText(value)]));
}
