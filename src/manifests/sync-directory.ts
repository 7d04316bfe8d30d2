import { configMaps, type ConfigMap } from '../api/builtin.ts';
import { inventoryName, parseInventory } from '../api/declared/inventory.ts';
import { findSkipCause } from '../api/declared/refusals.ts';
import type { Logger } from '../base/logger.ts';
import type { Diagnostic } from '../documents/document-error.ts';
import { createExpansionBudget } from '../documents/limits.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { isApplied, type AppliedObjects } from './applied-objects.ts';
import { applyManifest, type ManifestPolicy } from './apply-manifest.ts';
import { describeRefusal } from './describe-refusal.ts';
import { explainUnknownFieldError } from './explain-keys.ts';
import { describeDirectoryFights, noteRevert, spareContestedManifest } from './fights/directory-fights.ts';
import type { FightLedger } from './fights/fight-ledger.ts';
import {
  mergeInventories,
  removedObjectsPseudoFile,
  withRemovedObjects,
  writeInventory,
} from './inventory.ts';
import { listKinds, readDefinitions, type KindDefinition, type KindResolver } from './kinds.ts';
import { describeRef, formatRef, refOf, type ObjectRef } from './object-ref.ts';
import { parseManifest, readObjects, type ManifestText, type ParsedFile } from './parse-manifest.ts';
import { planDirectory, type DesiredObject } from './plan-directory.ts';
import type { ManifestFindings } from './problems-condition.ts';
import type { JudgePruning } from './prune-judge.ts';
import { isWaiting, pruneObjects, type LeftOver } from './prune-objects.ts';
import type { DirectoryFiles } from './read-directory.ts';
import { createSchemaFinder } from './schemas.ts';

export interface ManifestSource {
  /** Part of the inventory's name. The ID is unique in the cluster, and the same after a restart. */
  readonly id: string;
  readonly directory: string;
  readonly policy: ManifestPolicy;
}

export interface SyncDeps {
  readonly clusterApi: ClusterApi;
  readonly judgePruning: JudgePruning;
  readonly logger: Logger;
}

export interface SyncResult extends ManifestFindings {
  readonly inventory: ConfigMap;
  /** A removed object waits for another's deletion. */
  readonly isWaiting: boolean;
}

/** State that is kept between passes, so that the cost of a pass is proportional to the change. */
export interface SyncCache {
  readonly parsed: ParseCache;
  readonly applied: AppliedObjects;
  readonly fights: FightLedger;
}

/**
 * A cache of the files that earlier passes have parsed. A file is parsed again only if its text or a kind's definition
 * has changed.
 */
type ParseCache = WeakMap<ManifestText, Parsed>;

interface Parsed {
  readonly result: ParsedFile;
  /** Identifies the CRDs that the file was parsed with. */
  readonly schemas: string;
  /** How many characters the file took from the expansion budget. */
  readonly chars: number;
}

/** Applies the directory's files to the cluster. Problems with single objects are returned, not thrown. */
export async function syncDirectory(
  { clusterApi, judgePruning, logger }: SyncDeps,
  { files, ...source }: ManifestSource & { readonly files: DirectoryFiles },
  { parsed, applied, fights }: SyncCache,
  signal: AbortSignal,
): Promise<SyncResult> {
  const definitions = await readDefinitions(clusterApi, signal);
  const kinds = listKinds(definitions);
  const stored = await clusterApi.get(configMaps, inventoryName(source.id), signal);
  const before = parseInventory(stored);
  const plan = planDirectory(parseDirectory(files, definitions, parsed), before, (object) =>
    kinds.complete(object),
  );
  for (const ref of plan.prune) applied.delete(formatRef(ref));
  // The inventory is written before the first object, so that all created objects are known after a crash. An initial
  // (`seed`) object is listed only once it is created: if it is listed and missing, it counts as deleted by a user,
  // and is never created again.
  const isSeed = source.policy === 'seed';
  const covering = isSeed
    ? stored
    : await writeInventory(clusterApi, source, stored, mergeInventories(before, plan.inventory), signal);
  const unsown = new Set<string>();
  const known = new Set([...before.values()].flat().map(formatRef));
  const problems = [...plan.problems];
  const warnings = [...plan.warnings];
  fights.retain(new Set(plan.apply.map(({ object }) => formatRef(refOf(object)))));
  const unapplied: ObjectRef[] = [];
  for (const desired of plan.apply) {
    const problem = await applyOne(
      { clusterApi, logger, kinds, source, known, applied, fights, warnings },
      desired,
      signal,
    );
    if (problem === undefined) continue;
    problems.push(problem);
    unapplied.push(refOf(desired.object));
    const ref = formatRef(refOf(desired.object));
    if (isSeed && !known.has(ref)) unsown.add(ref);
  }
  const listed = [...plan.inventory].map(
    ([file, refs]) => [file, refs.filter((ref) => !unsown.has(formatRef(ref)))] as const,
  );
  const pruning = await pruneObjects(
    { clusterApi, judgePruning },
    { source: source.id, kinds, before, after: plan.inventory, unapplied },
    signal,
  );
  for (const ref of pruning.deleted) {
    logger.info(
      { object: describeRef(ref), source: source.id },
      'deleted an object that was removed from the manifests',
    );
  }
  const after = withRemovedObjects(
    new Map(listed),
    pruning.remaining.map(({ ref }) => ref),
  );
  const inventory = await writeInventory(clusterApi, source, covering, after, signal);
  const contested = describeDirectoryFights(fights, plan.apply, source.directory);
  return {
    inventory,
    problems: [...problems, ...pruning.problems],
    warnings: [...warnings, ...pruning.remaining.flatMap(describeLeftOver)],
    contested,
    isWaiting: isWaiting(pruning),
  };
}

/** A failed deletion is already a problem, and a wait is short. */
function describeLeftOver({ ref, retention: { reason, other, describe } }: LeftOver): readonly Diagnostic[] {
  if (reason === 'NotDeleted' || reason === 'Waiting') return [];
  const cause = describe(other === undefined ? '' : describeRef(refOf(other)));
  return [{ file: removedObjectsPseudoFile, problem: `${describeRef(ref)} is left over: ${cause}` }];
}

interface ApplyContext extends Omit<SyncDeps, 'judgePruning'> {
  readonly kinds: KindResolver;
  readonly source: ManifestSource;
  readonly known: ReadonlySet<string>;
  /** Collects what a file declares and does not get. */
  readonly warnings: Diagnostic[];
  readonly fights: FightLedger;
  readonly applied: AppliedObjects;
}

async function applyOne(
  { clusterApi, logger, kinds, source, known, applied, fights, warnings }: ApplyContext,
  desired: DesiredObject,
  signal: AbortSignal,
): Promise<Diagnostic | undefined> {
  const { object, file, line } = desired;
  const ref = refOf(object);
  const key = formatRef(ref);
  if (isApplied(applied.get(key), desired)) return undefined;
  applied.delete(key);
  const resource = kinds.find(ref);
  if (resource === undefined)
    return {
      file,
      line,
      problem: `this cluster has no kind ${ref.kind} in ${ref.apiVersion}${kinds.suggest(ref)}`,
    };
  const { id, policy } = source;
  const target = { resource, object, origin: `${id}/${file}`, policy, isKnown: known.has(key) };
  try {
    const sent = await spareContestedManifest({ clusterApi, fights, key }, target, signal);
    if (sent === undefined) return undefined;
    const { outcome, resourceVersion, drift, overruled } = await applyManifest(
      clusterApi,
      { ...target, object: sent },
      signal,
    );
    for (const text of overruled) warnings.push({ file, line, problem: `${describeRef(ref)}: ${text}` });
    // An overruled object is not cached, so that each pass reports it.
    if (sent === object && overruled.length === 0)
      applied.set(key, { resource, file, object, resourceVersion });
    if (policy === 'enforce') noteRevert(fights, key, drift, object);
    if (outcome === 'changed' || outcome === 'created')
      logger.info({ object: describeRef(ref), file, result: outcome }, 'applied a manifest');
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    const skipped = findSkipCause(error);
    if (skipped !== undefined) {
      warnings.push({ file, line, problem: `${describeRef(ref)} is skipped: ${skipped.message}` });
      return undefined;
    }
    return (
      explainUnknownFieldError(desired, error) ?? { file, line, problem: describeRefusal(object, error) }
    );
  }
}

export function parseDirectory(
  files: DirectoryFiles,
  definitions: readonly KindDefinition[],
  cache: ParseCache,
): readonly (ParsedFile | Diagnostic)[] {
  const budget = createExpansionBudget(
    files.reduce((sum, file) => sum + ('text' in file ? file.text.length : 0), 0),
  );
  const findSchema = createSchemaFinder(definitions);
  const schemas = definitions.map(({ metadata: { uid, generation } }) => `${uid} ${generation}`).join();
  return files.map((file) => {
    if ('problem' in file) return file;
    const known = cache.get(file);
    const before = budget.chars;
    if (known?.schemas === schemas && known.chars <= before) {
      budget.chars -= known.chars;
      return known.result;
    }
    const nodes = parseManifest(file, budget);
    if ('problem' in nodes) return nodes;
    const result = readObjects(nodes, findSchema);
    cache.set(file, { result, schemas, chars: before - budget.chars });
    return result;
  });
}
