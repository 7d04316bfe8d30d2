import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import { configMaps, secrets } from '../../api/builtin.ts';
import { inventoryName, parseInventory, inventoryIdOf } from '../../api/declared/inventory.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { Clock } from '../../base/clock.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { DecryptionKeys } from '../decrypt-manifest.ts';
import { mergeInventories, writeInventory } from '../inventory.ts';
import { listKinds, readDefinitions } from '../kinds.ts';
import { findApprovalHold } from './find-approval-hold.ts';
import { findDependencyWait, type DependencyWait } from './find-dependency-wait.ts';
import { parseCommit } from './parse-commit.ts';
import { sourceAnnotationPrefixOf, planCommit } from './plan-commit.ts';
import type { PlanPruningDeps } from './plan-pruning.ts';
import { identifyKeys, readDecryptionKeys } from './read-decryption-keys.ts';
import type {
  LastFetchResult,
  EnforcedCommit,
  CommitRejection,
  RepositoryState,
} from './repository-state.ts';
import { storeCommit, type StoredCommit } from './stored-commit.ts';
import { dryRunCommit } from './dry-run-commit.ts';

interface TakeDeps extends PlanPruningDeps {
  readonly clock: Clock;
  readonly keys: DecryptionKeys;
}

// A rejected commit is retried, because a missing permission or kind may appear at any time without an event.
const retry = { firstMs: 1_000, maxMs: 300_000 };

/**
 * Makes the fetched commit the enforced one, or returns why that is not possible. A commit that is rejected or held has
 * changed nothing.
 */
export async function acceptFetchedCommit(
  deps: TakeDeps,
  state: RepositoryState,
  { asked, path, content, generation, syncRequest }: LastFetchResult,
  signal: AbortSignal,
): Promise<CommitRejection | undefined> {
  const { repository, kept, refusal } = state;
  if (content === undefined || isKept(kept, { asked, path, content })) return undefined;
  const about = JSON.stringify([content.commit.id, generation, syncRequest, identifyKeys(deps.keys)]);
  // A commit that changes only other directories waits for nothing, and must not revert drift that is only to be reported.
  const isSame = kept?.isApplied === true && isDeepStrictEqual(kept.stored.content.files, content.files);
  const wait = isSame ? undefined : await readDependencyWait(deps, repository, content.commit.id, signal);
  if (wait !== undefined)
    return { about, problems: [], wait, tries: 0, retryAtMs: deps.clock.monotonicMs() + retry.maxMs };
  const before = refusal?.about === about && refusal.wait === undefined ? refusal : undefined;
  if (before !== undefined && deps.clock.monotonicMs() < before.retryAtMs) return before;

  const next = await prepareCommit(deps, repository, { asked, path, content }, signal);
  const obstacle = await tryToStore(deps, repository, next, signal);
  if (obstacle !== undefined) {
    const tries = (before?.tries ?? 0) + 1;
    const waitMs = Math.min(retry.maxMs, retry.firstMs * 2 ** (tries - 1));
    return { about, ...obstacle, tries, retryAtMs: deps.clock.monotonicMs() + waitMs };
  }
  // Apply an approved commit even if its files are the same, because the approval covers the reverts that were withheld.
  next.isApplied =
    isSame && !(state.withheld.size > 0 && repository.spec.approvedCommit === content.commit.id);
  state.kept = next;
  return undefined;
}

function isKept(kept: EnforcedCommit | undefined, { asked, content }: StoredCommit): boolean {
  return asked === kept?.stored.asked && content.commit.id === kept.stored.content.commit.id;
}

async function readDependencyWait(
  { clusterApi }: TakeDeps,
  repository: GitRepository,
  commit: string,
  signal: AbortSignal,
): Promise<DependencyWait | undefined> {
  if (repository.spec.dependsOn === undefined) return undefined;
  const { namespace = '' } = repository.metadata;
  const { items } = await clusterApi.list(gitRepositories, { namespace }, signal);
  return findDependencyWait(repository, commit, items);
}

export async function readRepositoryKeys(
  clusterApi: ClusterApi,
  { metadata: { namespace = '' }, spec: { decryptionSecretName: name } }: GitRepository,
  signal: AbortSignal,
): Promise<DecryptionKeys> {
  const secret = name === undefined ? undefined : await clusterApi.get(secrets, { namespace, name }, signal);
  return readDecryptionKeys(name, secret);
}

/** Decrypts the enforced commit again if the keys have changed, so that this leader reports what the next one would find. */
export async function followKeys(deps: TakeDeps, state: RepositoryState, signal: AbortSignal): Promise<void> {
  const { kept, repository } = state;
  if (kept === undefined || kept.keysId === identifyKeys(deps.keys)) return;
  const { plan, kinds, keysId } = await prepareCommit(deps, repository, kept.stored, signal);
  state.kept = { ...kept, plan, kinds, keysId };
}

export async function prepareCommit(
  { clusterApi, keys }: Pick<TakeDeps, 'clusterApi' | 'keys'>,
  repository: GitRepository,
  stored: StoredCommit,
  signal: AbortSignal,
): Promise<EnforcedCommit> {
  const definitions = await readDefinitions(clusterApi, signal);
  const kinds = listKinds(definitions);
  const plan = planCommit(repository, await parseCommit(stored.content, definitions, { keys }), kinds);
  const keysId = identifyKeys(keys);
  return { stored, plan, kinds, keysId, isApplied: false, done: { created: [], changed: [] } };
}

async function tryToStore(
  deps: TakeDeps,
  repository: GitRepository,
  next: EnforcedCommit,
  signal: AbortSignal,
): Promise<Pick<CommitRejection, 'hold' | 'problems'> | undefined> {
  const found = await evaluate(deps, repository, next, signal);
  if (found.length > 0) return { problems: found };
  const hold = await findApprovalHold(deps, repository, next, signal);
  if (hold !== undefined) return { problems: [], hold };
  const problems = await store(deps, repository, next, signal);
  return problems.length > 0 ? { problems } : undefined;
}

async function evaluate(
  deps: TakeDeps,
  repository: GitRepository,
  { stored, plan }: EnforcedCommit,
  signal: AbortSignal,
): Promise<readonly Diagnostic[]> {
  const file = stored.path ?? '.';
  if (plan.problems.length > 0) return plan.problems;
  if (plan.objects.length === 0 && repository.spec.allowEmpty !== true) {
    return [
      {
        file,
        problem: 'the directory has no objects, or does not exist; set spec.allowEmpty if that is intended',
      },
    ];
  }
  return dryRunCommit(deps, plan.objects, signal);
}

async function store(
  { clusterApi }: TakeDeps,
  repository: GitRepository,
  { stored, plan }: EnforcedCommit,
  signal: AbortSignal,
): Promise<readonly Diagnostic[]> {
  // The inventory and the commit are stored before any object is applied, so that a new leader can resume, and knows every
  // object that may have been created.
  const source = { id: inventoryIdOf(repository), directory: sourceAnnotationPrefixOf(repository) };
  const inventory = await clusterApi.get(configMaps, inventoryName(source.id), signal);
  try {
    await writeInventory(
      clusterApi,
      source,
      inventory,
      mergeInventories(parseInventory(inventory), plan.inventory),
      signal,
    );
    await storeCommit(clusterApi, repository, stored, signal);
    return [];
  } catch (error) {
    if (!isApiError(error, 'Invalid', 'RequestEntityTooLarge')) throw error;
    return [
      {
        file: stored.path ?? '.',
        problem: 'its compressed files or its list of objects exceed 1 MiB: split the directory',
      },
    ];
  }
}
