import { isApiError } from '../../api/api-error.ts';
import { configMaps } from '../../api/builtin.ts';
import { inventoryName, parseInventory, inventoryIdOf } from '../../api/declared/inventory.ts';
import type { GitRepository, GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { withRemovedObjects, writeInventory } from '../inventory.ts';
import type { KindResolver } from '../kinds.ts';
import { describeRef, refOf } from '../object-ref.ts';
import { unreadableObject, type JudgePruning } from '../prune-judge.ts';
import { pruneObjects, type LeftOver, type PruneResult } from '../prune-objects.ts';
import type { ApplyDeps } from './apply-objects.ts';
import type { ErasureGuard } from './erasure-guard.ts';
import { sourceAnnotationPrefixOf } from './plan-commit.ts';
import type { CommitPruning, EnforcedCommit } from './repository-state.ts';

interface PruneCommitDeps extends ApplyDeps {
  readonly clusterApi: ClusterApi;
  readonly judgePruning: JudgePruning;
  readonly guard: Pick<ErasureGuard, 'mayDelete'>;
}

type Reasons = NonNullable<GitRepositoryStatus['leftOverReasons']>;

const maxListed = 50;

/** Deletes the objects that have left the repository, and stores which of them are left over. */
export async function pruneCommit(
  { clusterApi, accountApi, findings, judgePruning, guard }: PruneCommitDeps,
  repository: GitRepository,
  { plan, kinds, isApplied }: EnforcedCommit,
  signal: AbortSignal,
): Promise<Omit<CommitPruning, 'after'>> {
  const id = inventoryIdOf(repository);
  const source = sourceAnnotationPrefixOf(repository);
  const stored = await clusterApi.get(configMaps, inventoryName(id), signal);
  const unapplied = isApplied
    ? []
    : plan.objects.filter(({ key }) => !findings.has(key) || findings.get(key)?.drift !== undefined);
  const pruning: PruneResult = await pruneObjects(
    { clusterApi: accountApi, judgePruning, mayDelete: (live) => guard.mayDelete(live, signal) },
    {
      source,
      repository,
      kinds,
      before: parseInventory(stored),
      after: plan.inventory,
      unapplied: unapplied.map(({ object }) => refOf(object)),
    },
    signal,
  );
  const inventory = withRemovedObjects(
    plan.inventory,
    pruning.remaining.map(({ ref }) => ref),
  );
  await writeInventory(clusterApi, { id, directory: source }, stored, inventory, signal);
  return { ...pruning, reasons: await listReasons(accountApi, kinds, pruning.remaining, signal) };
}

/** Names only the objects that the repository's ServiceAccount may read. */
async function listReasons(
  accountApi: ClusterApi,
  kinds: KindResolver,
  remaining: readonly LeftOver[],
  signal: AbortSignal,
): Promise<Reasons> {
  const name = async (other: KubernetesObject): Promise<string> => {
    const resource = kinds.find(other);
    if (resource === undefined) return unreadableObject;
    try {
      await accountApi.get(resource, other.metadata, signal);
      return describeRef(refOf(other));
    } catch (error) {
      if (!isApiError(error, 'Forbidden')) throw error;
      return unreadableObject;
    }
  };
  const names = new Map<KubernetesObject | undefined, string>();
  const reasons: Reasons = [];
  for (const { ref, retention } of remaining.slice(0, maxListed)) {
    const { reason, other, describe } = retention;
    if (other !== undefined && !names.has(other)) names.set(other, await name(other));
    reasons.push({ object: describeRef(ref), reason, message: describe(names.get(other) ?? '') });
  }
  return reasons;
}
