import { apiError, ignoreReasons, isApiError } from '../api/api-error.ts';
import { hasFeature } from '../api/cluster/features.ts';
import { clusters, instanceSets } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { renameManager } from '../api/names.ts';
import {
  listKindsAffectedByRename,
  type Rename,
  renameReferencesIn,
} from '../api/references/rename-references-in.ts';
import type { Resource } from '../api/resource.ts';
import { isJsonObject } from '../base/json-object.ts';
import { checkNotDeclared, type PlannedWrite } from './check-not-declared.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { commit, mergeDiff } from '../runtime/commit.ts';

type Writer = Pick<ClusterApi, 'list' | 'mergePatch'>;

export interface RenameOptions {
  /** Called for an object that may not have the new name. It keeps the old one, unless this throws. */
  readonly onRefused?: (object: KubernetesObject, error: Error) => void;
  /** Whether the old name may belong to another object by now. */
  readonly isOver?: () => boolean;
}

export const fieldManager = renameManager;
// This many concurrent writes keep the store busy without starving other writers.
const maxAtOnce = 16;
const maxPasses = 10;

/** Writes the new name into every reference that follows a rename, as far as the client may. It can be repeated. */
export async function propagateRename(
  clusterApi: Writer,
  rename: Rename,
  signal: AbortSignal,
  options: RenameOptions = {},
): Promise<void> {
  for (let pass = 0; pass < maxPasses; pass += 1)
    if ((await propagateRenameOnce(clusterApi, rename, signal, options)) === 0) return;
  throw apiError('Conflict', `other writers keep naming ${rename.from.kind} ${rename.from.name}; try again`);
}

/** Returns how many objects were changed, or need another pass. */
export async function propagateRenameOnce(
  clusterApi: Writer,
  rename: Rename,
  signal: AbortSignal,
  options: RenameOptions,
): Promise<number> {
  const { kind } = rename.from;
  const list = <T extends KubernetesObject>(resource: Resource<T>): Promise<readonly T[]> =>
    listReadable(clusterApi, resource, rename, signal);
  let changes = 0;
  for (const resource of listKindsAffectedByRename(kind)) {
    const named = (await list(resource)).filter((item) => renameReferencesIn(item, rename) !== item);
    // A leader of an earlier release would replace the replicas of a set whose template has changed.
    if (
      resource === instanceSets &&
      named.length > 0 &&
      !hasFeature((await list(clusters))[0]?.status, 'templateRenames')
    )
      for (const set of named.splice(0))
        options.onRefused?.(set, new Error('its template follows a rename only at feature level 6'));
    while (named.length > 0 && options.isOver?.() !== true) {
      const writes = named
        .splice(0, maxAtOnce)
        .map((object) => renameOne(clusterApi, { resource, object, rename }, signal, options));
      changes += (await Promise.all(writes)).filter(Boolean).length;
    }
  }
  return changes;
}

/** Throws if one of Muster's syncs would undo a part of a command's rename: the deletion of `former`, or a new reference. */
export async function checkRenameNotDeclared(
  clusterApi: Pick<ClusterApi, 'delete'> & Writer,
  { to, ...former }: Omit<PlannedWrite, 'patch'> & { readonly to: string },
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace } = former.object.metadata;
  const rename = {
    from: { kind: former.resource.kind, name, ...(namespace !== undefined && { namespace }) },
    to,
  };
  const writes: PlannedWrite[] = [former];
  for (const resource of listKindsAffectedByRename(rename.from.kind))
    for (const object of await listReadable(clusterApi, resource, rename, signal)) {
      const patch = mergeDiff(object, renameReferencesIn(object, rename, 'spec'));
      if (isJsonObject(patch)) writes.push({ resource, object, patch });
    }
  await checkNotDeclared(clusterApi, writes, signal);
}

async function listReadable<T extends KubernetesObject>(
  clusterApi: Writer,
  resource: Resource<T>,
  { from: { namespace } }: Rename,
  signal: AbortSignal,
): Promise<readonly T[]> {
  const scope = resource.namespaced && namespace !== undefined ? { namespace } : {};
  const list = await clusterApi.list(resource, scope, signal).catch(ignoreReasons('Forbidden', 'NotFound'));
  return list?.items ?? [];
}

interface Follower {
  readonly resource: Resource<KubernetesObject>;
  readonly object: KubernetesObject;
  readonly rename: Rename;
}

/** Updates the spec and then the status, which needs a separate request. Returns whether another pass may be needed. */
async function renameOne(
  clusterApi: Writer,
  { resource, object, rename }: Follower,
  signal: AbortSignal,
  { onRefused }: RenameOptions,
): Promise<boolean> {
  try {
    let stored = object;
    for (const part of ['spec', 'status'] as const) {
      const draft = renameReferencesIn(stored, rename, part);
      stored = await commit(clusterApi, { resource, stored, draft, fieldManager }, signal);
    }
    return true;
  } catch (error) {
    // The object was changed or deleted concurrently. The next pass lists it again.
    if (isApiError(error, 'Conflict', 'NotFound')) return true;
    if (!isApiError(error, 'BadRequest', 'Forbidden', 'Invalid')) throw error;
    onRefused?.(object, error);
    return false;
  }
}
