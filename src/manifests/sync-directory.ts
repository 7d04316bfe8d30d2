import { configMaps, type ConfigMap } from '../api/builtin.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { applyManifest, type ManifestPolicy } from './apply-manifest.ts';
import {
  inventoryName,
  mergeInventories,
  parseInventory,
  withVanished,
  writeInventory,
} from './inventory.ts';
import { readKinds, type Kinds } from './kinds.ts';
import { describeRef, formatRef, refOf } from './object-ref.ts';
import { planDirectory, type DesiredObject, type FileProblem } from './plan-directory.ts';
import { pruneObjects } from './prune-objects.ts';
import type { DirectoryFiles } from './read-directory.ts';

export interface ManifestSource {
  /** Unique in the cluster, and the same after a restart: part of the inventory's name. */
  readonly id: string;
  readonly directory: string;
  readonly policy: ManifestPolicy;
}

export interface SyncDeps {
  readonly clusterApi: ClusterApi;
  readonly logger: Logger;
}

export interface SyncResult {
  readonly inventory: ConfigMap;
  /** The problems to report. Everything else was applied. */
  readonly problems: readonly FileProblem[];
}

/** Brings the cluster to what the files of the directory say. Throws only when it could not even begin. */
export async function syncDirectory(
  { clusterApi, logger }: SyncDeps,
  { files, ...source }: ManifestSource & { readonly files: DirectoryFiles },
  signal: AbortSignal,
): Promise<SyncResult> {
  const kinds = await readKinds(clusterApi, signal);
  const stored = await clusterApi.get(configMaps, inventoryName(source.id), signal);
  const before = parseInventory(stored);
  const plan = planDirectory(files, before, (object) => kinds.complete(object));

  // Written before the first object: what is made must be known even if we end in between. A seed is listed only once
  // it is made: one that is listed and missing counts as deleted by a person, and is never made again.
  const isSeed = source.policy === 'seed';
  const covering = isSeed
    ? stored
    : await writeInventory(clusterApi, source, stored, mergeInventories(before, plan.inventory), signal);
  const unsown = new Set<string>();
  const known = new Set([...before.values()].flat().map(formatRef));
  const problems = [...plan.problems];
  for (const desired of plan.apply) {
    const problem = await applyOne({ clusterApi, logger, kinds, source, known }, desired, signal);
    if (problem === undefined) continue;
    problems.push(problem);
    const ref = formatRef(refOf(desired.object));
    if (isSeed && !known.has(ref)) unsown.add(ref);
  }
  const listed = [...plan.inventory].map(
    ([file, refs]) => [file, refs.filter((ref) => !unsown.has(formatRef(ref)))] as const,
  );
  const pruning = await pruneObjects({ clusterApi, kinds, source: source.id }, plan.prune, signal);
  for (const ref of pruning.deleted) {
    logger.info(
      { object: describeRef(ref), source: source.id },
      'deleted an object that was removed from the manifests',
    );
  }
  const after = withVanished(new Map(listed), pruning.remaining);
  const inventory = await writeInventory(clusterApi, source, covering, after, signal);
  return { inventory, problems: [...problems, ...pruning.problems] };
}

interface ApplyContext extends SyncDeps {
  readonly kinds: Kinds;
  readonly source: ManifestSource;
  readonly known: ReadonlySet<string>;
}

async function applyOne(
  { clusterApi, logger, kinds, source, known }: ApplyContext,
  { object, file, line }: DesiredObject,
  signal: AbortSignal,
): Promise<FileProblem | undefined> {
  const ref = refOf(object);
  const resource = kinds.find(ref);
  if (resource === undefined) {
    return { file, line, problem: `this cluster has no kind ${ref.kind} in ${ref.apiVersion}` };
  }
  const { id, policy } = source;
  const target = { resource, object, origin: `${id}/${file}`, policy, isKnown: known.has(formatRef(ref)) };
  try {
    const result = await applyManifest(clusterApi, target, signal);
    if (result === 'changed' || result === 'created') {
      logger.info({ object: describeRef(ref), file, result }, 'applied a manifest');
    }
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    return { file, line, problem: `${describeRef(ref)}: ${describeError(error)}` };
  }
}
