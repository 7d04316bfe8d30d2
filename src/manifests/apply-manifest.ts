import { isApiError } from '../api/api-error.ts';
import { directoryManager } from '../api/declared/declaring-managers.ts';
import { describeOverruled, readOverruled } from '../api/declared/overruled.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { manifestAnnotation, seedManifestDigestAnnotation } from '../api/names.ts';
import type { ObjectName, Resource } from '../api/resource.ts';
import { isJsonObject } from '../base/json-object.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { describePendingDeletion } from './describe-pending-deletion.ts';
import { findDrift, type Drift } from './git/find-drift.ts';
import { sourceOf } from './source-of.ts';

export const manifestFieldManager = directoryManager;

/** Which side wins when a user has changed a field that the file also sets. */
export type ManifestPolicy =
  /** The file wins: the change is reverted. */
  | 'enforce'
  /** The user wins: the file provides the initial objects, and only a new version of it changes them again. */
  | 'seed';

export interface ApplyTarget {
  readonly resource: Resource<KubernetesObject>;
  /** The object from the file, with its namespace filled in. */
  readonly object: KubernetesObject;
  /** `<source>/<file>`, which is written into an annotation of the object. */
  readonly origin: string;
  readonly policy: ManifestPolicy;
  /** Whether the inventory shows that this directory created the object. */
  readonly isKnown: boolean;
}

export interface ApplyResult {
  readonly outcome: 'changed' | 'created' | 'deleted-by-user' | 'unchanged';
  /** The live object's resourceVersion after the apply, if the object exists. */
  readonly resourceVersion: string | undefined;
  /** What the apply has changed. */
  readonly drift?: Drift | undefined;
  /** Describes each field of the file that keeps Muster's value. */
  readonly overruled: readonly string[];
}

/** Applies one object from its file. Idempotent. */
export async function applyManifest(
  clusterApi: Pick<ClusterApi, 'apply' | 'get'>,
  target: ApplyTarget,
  signal: AbortSignal,
): Promise<ApplyResult> {
  const { resource, policy, isKnown } = target;
  const desired = buildDesiredObject(target);
  const name: ObjectName = desired.metadata;
  const live = await clusterApi.get(resource, name, signal);
  const isLeaving = live?.metadata.deletionTimestamp !== undefined;
  if ((live === undefined || isLeaving) && policy === 'seed' && isKnown)
    return resultOf('deleted-by-user', live);
  if (isLeaving) throw new Error(describePendingDeletion(live));
  if (policy === 'seed' && live !== undefined && isSown(desired, live)) return resultOf('unchanged', live);
  const applied = await apply(clusterApi, { ...target, object: desired }, signal);
  const drift = findDrift(live, applied, manifestFieldManager);
  if (drift === undefined) return resultOf('unchanged', applied);
  return { ...resultOf(live === undefined ? 'created' : 'changed', applied), drift };
}

function resultOf(outcome: ApplyResult['outcome'], live: KubernetesObject | undefined): ApplyResult {
  const overruled =
    live === undefined
      ? []
      : readOverruled(live.metadata)
          .filter(({ manager }) => manager === manifestFieldManager)
          .map((record) => describeOverruled(live, record));
  return { outcome, resourceVersion: live?.metadata.resourceVersion, overruled };
}

async function apply(
  clusterApi: Pick<ClusterApi, 'apply'>,
  { resource, object, policy }: ApplyTarget,
  signal: AbortSignal,
): Promise<KubernetesObject> {
  const options = { fieldManager: manifestFieldManager, isForced: policy === 'enforce' };
  try {
    return await clusterApi.apply(resource, object, options, signal);
  } catch (error) {
    if (policy === 'enforce' || !isApiError(error, 'Conflict')) throw error;
    // A user has taken ownership of these fields, so the new version is applied without them.
    const taken = (error.status.details?.causes ?? []).map(({ field = '' }) => field);
    return clusterApi.apply(resource, dropFields(object, taken), options, signal);
  }
}

function isSown(desired: KubernetesObject, live: KubernetesObject): boolean {
  const [digest, wanted] = [live, desired].map(
    ({ metadata }) => metadata.annotations?.[seedManifestDigestAnnotation],
  );
  // Another source has created the object or taken it over. Applying it again would bring back what was removed.
  const isTakenOver = sourceOf(live) !== undefined && sourceOf(live) !== sourceOf(desired);
  if (isTakenOver) return digest === undefined || digest === wanted;
  return [seedManifestDigestAnnotation, manifestAnnotation].every(
    (key) => live.metadata.annotations?.[key] === desired.metadata.annotations?.[key],
  );
}

/** Returns the object to send for an object in a file. */
export function buildDesiredObject({
  object,
  origin,
  policy,
}: Pick<ApplyTarget, 'object' | 'origin' | 'policy'>): KubernetesObject {
  // A status in a file is left over from "get -o yaml", as are the server-owned fields. Both are dropped.
  const { status: _status, ...rest } = object as KubernetesObject & { status?: unknown };
  const { name, namespace, labels, annotations, finalizers, ownerReferences } = object.metadata;
  const metadata = {
    name,
    ...(namespace === undefined ? {} : { namespace }),
    ...(labels === undefined ? {} : { labels }),
    ...(finalizers === undefined ? {} : { finalizers }),
    ...(ownerReferences === undefined ? {} : { ownerReferences }),
  };
  const text = JSON.stringify({ ...rest, metadata: { ...metadata, annotations } });
  const stamps = {
    [manifestAnnotation]: origin,
    ...(policy === 'seed' ? { [seedManifestDigestAnnotation]: sha256Hex(text) } : {}),
  };
  return { ...rest, metadata: { ...metadata, annotations: { ...annotations, ...stamps } } };
}

/**
 * Returns the object without the fields that a conflict names, such as `.spec.driver`. A list is dropped as a whole, because
 * part of it would be a different request.
 */
export function dropFields(object: KubernetesObject, paths: readonly string[]): KubernetesObject {
  return paths.reduce((rest, path) => dropField(rest, path), object);
}

/** Keys may contain dots, so the path is matched against the existing keys, longest first. */
function dropField<T extends object>(object: T, path: string): T {
  const names = Object.keys(object).toSorted((left, right) => right.length - left.length);
  const name = names.find((candidate) => startsWithStep(path, candidate));
  if (name === undefined) return object;
  const below = path.slice(name.length + 1);
  const { [name]: value, ...others } = object as Readonly<Record<string, unknown>>;
  const rest = isJsonObject(value) && below !== '' ? { [name]: dropField(value, below) } : {};
  return { ...others, ...rest } as T; // the same object with fewer fields
}

function startsWithStep(path: string, name: string): boolean {
  return path.startsWith(`.${name}`) && ['', '.', '['].includes(path.charAt(name.length + 1));
}
