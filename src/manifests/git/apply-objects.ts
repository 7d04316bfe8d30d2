import { isDeepStrictEqual } from 'node:util';
import { isApiError, type StatusCause } from '../../api/api-error.ts';
import { findSkipCause } from '../../api/declared/refusals.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { withoutManagedFields } from '../../api/without-managed-fields.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { describePendingDeletion } from '../describe-pending-deletion.ts';
import { describeRefusal } from '../describe-refusal.ts';
import { explainUnknownFieldError } from '../explain-keys.ts';
import { findDrift, gitFieldManager, type Drift } from './find-drift.ts';
import type { FindOtherManagingSource } from './find-owner.ts';
import type { PlannedObject } from './plan-commit.ts';
import { isUnchangedIgnoringStatus, type ObjectWatches } from './watch-objects.ts';

/** The cached result for an object. It stays valid until the object or its file changes. */
export interface CachedApplyResult {
  readonly sent: KubernetesObject;
  readonly live: KubernetesObject | undefined;
  /** Set only if the drift was not corrected. */
  readonly drift?: Drift;
  /** Why the API does not create the object from this manifest. */
  readonly skipped?: StatusCause;
  /** Set once a skipped object can be applied. */
  readonly isDue?: true;
}

export interface ApplyDeps {
  /** Authenticates as the repository's ServiceAccount. */
  readonly accountApi: ClusterApi;
  readonly findOwner: FindOtherManagingSource;
  readonly watches: Pick<ObjectWatches, 'get'>;
  /** The cached results, by object key. */
  readonly findings: Map<string, CachedApplyResult>;
}

/** An object before and after an apply or dry run. */
export interface ObjectBeforeAndAfter {
  readonly live: KubernetesObject | undefined;
  readonly result: KubernetesObject;
}

export async function applyPlannedObject(
  { accountApi, findOwner }: ApplyDeps,
  { resource, object }: PlannedObject,
  { isDryRun }: { readonly isDryRun: boolean },
  signal: AbortSignal,
): Promise<ObjectBeforeAndAfter> {
  const live = await accountApi.get(resource, object.metadata, signal);
  const keeper = await findOwner(live, signal);
  if (keeper !== undefined) throw new Error(`it is managed by ${keeper}: remove it there first`);
  const options = { fieldManager: gitFieldManager, isForced: true, isDryRun };
  return { live, result: await accountApi.apply(resource, object, options, signal) };
}

/** Returns the cached finding if it is still valid. */
export function findCachedApplyResult(
  { findings, watches }: ApplyDeps,
  planned: PlannedObject,
): CachedApplyResult | undefined {
  const finding = findings.get(planned.key);
  const holds =
    finding !== undefined &&
    finding.isDue !== true &&
    isDeepStrictEqual(finding.sent, planned.object) &&
    isUnchangedIgnoringStatus(finding.live, watches.get(planned));
  return holds ? finding : undefined;
}

export interface ApplyMode {
  /** Compares the objects without changing them. */
  readonly isDryRun: boolean;
  /** Called once for each object that differed. */
  readonly found: (drift: Drift, about: KubernetesObject) => void;
}

/** Returns the problems. An object that is refused does not block the others. */
export async function applyObjects(
  deps: ApplyDeps,
  objects: readonly PlannedObject[],
  manner: ApplyMode,
  signal: AbortSignal,
): Promise<readonly Diagnostic[]> {
  const problems: Diagnostic[] = [];
  for (const planned of objects) {
    const known = findCachedApplyResult(deps, planned);
    if (known !== undefined && (manner.isDryRun || known.drift === undefined)) continue;
    try {
      await applyAndNote(deps, planned, manner, signal);
    } catch (error) {
      if (noteSkipped(deps, planned, error)) continue;
      deps.findings.delete(planned.key);
      problems.push(toProblem(planned, error, signal));
    }
  }
  return problems;
}

/** Returns whether the error says that the object is to be left out, and caches that. */
export function noteSkipped(
  { findings }: ApplyDeps,
  { key, object }: PlannedObject,
  error: unknown,
): boolean {
  const skipped = findSkipCause(error);
  if (skipped !== undefined) findings.set(key, { sent: object, live: undefined, skipped });
  return skipped !== undefined;
}

async function applyAndNote(
  deps: ApplyDeps,
  planned: PlannedObject,
  { isDryRun, found }: ApplyMode,
  signal: AbortSignal,
): Promise<void> {
  const { key, object: sent } = planned;
  const { live, result } = await applyPlannedObject(deps, planned, { isDryRun }, signal);
  if (live?.metadata.deletionTimestamp !== undefined) throw new Error(describePendingDeletion(live));
  const drift = findDrift(live, result);
  if (!isDryRun) {
    // The first apply of an object that was skipped reverts no change.
    const isFirst = deps.findings.get(key)?.skipped !== undefined;
    deps.findings.set(key, { sent, live: withoutManagedFields(result) });
    if (drift !== undefined && !isFirst) found(drift, result);
    return;
  }
  const told = deps.findings.get(key)?.drift;
  deps.findings.set(key, { sent, live: live && withoutManagedFields(live), ...(drift && { drift }) });
  if (drift !== undefined && !isDeepStrictEqual(drift, told)) found(drift, live ?? sent);
}

/** Converts the error into a problem of the object. Rethrows errors that are not about the object. */
export function toProblem(
  { key: _key, resource: _resource, object, unknownKeys, ...place }: PlannedObject,
  error: unknown,
  signal: AbortSignal,
): Diagnostic {
  signal.throwIfAborted();
  if (isApiError(error, 'ServiceUnavailable', 'Timeout')) throw error;
  const explained = explainUnknownFieldError({ object, unknownKeys }, error);
  if (explained !== undefined) return explained;
  return { ...place, problem: describeRefusal(object, error) };
}
