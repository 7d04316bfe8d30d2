import { prepareDeclaredDeletion } from '../../declared/declared-writes.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { User } from '../../authn/user.ts';
import { apiError } from '../../../api/api-error.ts';
import { instanceSets } from '../../../api/generated/resources.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { admitDelete } from '../../admission/admit.ts';
import { commitWrite, replaceStored, type Write, type WriteResult } from '../../registry/commit-write.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { findDeleter } from '../../registry/find-deleter.ts';
import { WriteConflict, requireCurrentRevision, withFreshState } from '../../registry/fresh-state.ts';
import { metadataOf, withMetadata } from '../../registry/metadata-of.ts';
import { withRevision } from '../../registry/object-codec.ts';
import { conflict, resourceDetails } from '../../registry/refusals.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import type { NamespacedName } from '../../registry/storage-key.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { DeleteOptions, PropagationPolicy } from './delete-options.ts';
import { buildEndedEventWrite } from './ended-event.ts';
import { forecastWarnings } from './forecast-warnings.ts';
import { requireStoredObject } from '../object-place.ts';
import { listDependents } from '../../audit/list-dependents.ts';
import { recordDeletion } from './record-deletion.ts';

interface Removal {
  readonly kind: ResourceKind;
  readonly place: NamespacedName;
  readonly options: DeleteOptions;
  readonly user: User;
  /** The user who deleted the owner, if the garbage collector deletes the object. */
  readonly requester?: string | undefined;
  readonly term?: number | undefined;
  /** Receives the Warnings about the data that the deletion erases. Absent for the server's own deletions. */
  readonly warnings?: Set<string>;
  readonly exchange?: Exchange;
}

interface Removed {
  /** The object's last version if it is gone, or else the terminating object that waits for its finalizers. */
  readonly object: JsonObject;
  readonly isGone: boolean;
}

/** Deletes the object at once, or marks it for deletion if it has finalizers. */
export async function removeObject(deps: WriteDeps, removal: Removal, signal: AbortSignal): Promise<Removed> {
  return withFreshState(deps.store, signal, () => removeOnce(deps, removal, signal));
}

async function removeOnce(deps: WriteDeps, removal: Removal, signal: AbortSignal): Promise<Removed> {
  const { kind, place, options, user, term } = removal;
  const { entry, stored } = requireStoredObject(deps, kind, place);
  checkPreconditions(kind, options, stored);
  const { exchange } = removal;
  const asked = { exchange, isDryRun: options.isDryRun, options: options.sent };
  admitDelete({ operation: 'delete', kind, place, user, stored, ...asked }, deps);
  const tombstone = prepareDeclaredDeletion(deps, removal, stored);
  const marked = markForDeletion(kind, stored, options.propagationPolicy, deps.clock.now());
  const deletion = {
    kind,
    place,
    user,
    requester: removal.requester ?? removal.exchange?.log.requester?.name,
    purge: options.purge,
  };
  const object =
    metadataOf(stored).deletionTimestamp === undefined ? recordDeletion(deps, deletion, marked) : marked;
  const { isGone, ...replacement } = replaceStored(kind, entry.key, object);
  // A repeated deletion changes nothing.
  if (!isGone && object === stored) {
    await requireCurrentRevision(deps.store, entry, () => conflict(kind, place.name), signal);
    return { object: stored, isGone };
  }
  const pending = { exchange: removal.exchange, key: entry.key, stored, object };
  const warnings = removal.warnings === undefined ? [] : await forecastWarnings(deps, user, pending);
  const audited = removal.exchange?.log.dependents;
  const cascades = !options.isDryRun && metadataOf(object).finalizers?.includes('orphan') !== true;
  const dependents = audited !== undefined && cascades ? listDependents(deps, metadataOf(stored)) : [];
  const commit = (write: Pick<Write, 'isRemoval' | 'operation'>, revision: number): Promise<WriteResult> =>
    commitWrite(
      deps,
      {
        ...write,
        companions: [...tombstone.companions, ...buildEndedEventWrite(deps, kind, stored)],
        conditions: [{ key: entry.key, revision }, ...tombstone.conditions],
        isDryRun: options.isDryRun,
        term,
      },
      signal,
    );
  let { revision } = entry;
  // Store the deleting user before the set is removed: the garbage collector sees only an owner's last stored version.
  if (
    isGone &&
    cascades &&
    object['kind'] === instanceSets.kind &&
    findDeleter(object) !== findDeleter(stored)
  ) {
    const { annotations = {} } = metadataOf(object);
    const { operation } = replaceStored(
      kind,
      entry.key,
      withMetadata(stored, { ...metadataOf(stored), annotations }),
    );
    const noted = await commit({ operation, isRemoval: true }, revision);
    if (noted.kind === 'written') ({ revision } = noted);
  }
  const result = await commit(replacement, revision);
  if (result.kind === 'conflict')
    throw new WriteConflict(conflict(kind, place.name), result.key !== entry.key);
  for (const dependent of dependents) audited?.push(dependent);
  for (const warning of warnings) removal.warnings?.add(warning);
  if (isGone || result.kind === 'dry-run') return { object, isGone };
  return { object: withRevision(object, result.revision), isGone };
}

function markForDeletion(
  { served }: ResourceKind,
  stored: JsonObject,
  policy: PropagationPolicy | undefined,
  nowMs: number,
): JsonObject {
  const metadata = metadataOf(stored);
  const finalizers = withPolicy(metadata.finalizers ?? [], policy);
  const isMarked = metadata.deletionTimestamp !== undefined;
  if (isMarked && finalizers.length === (metadata.finalizers ?? []).length) return stored;
  const isNamespace = served.group === '' && served.plural === 'namespaces';
  return withMetadata(isNamespace ? { ...stored, status: terminatingStatus(stored) } : stored, {
    ...metadata,
    ...(isMarked ? {} : { deletionTimestamp: formatTimestamp(nowMs), deletionGracePeriodSeconds: 0 }),
    ...(isMarked || metadata.generation === undefined ? {} : { generation: metadata.generation + 1 }),
    ...(finalizers.length === 0 ? {} : { finalizers }),
  });
}

function terminatingStatus(namespace: JsonObject): JsonObject {
  return { ...(namespace['status'] as JsonObject | undefined), phase: 'Terminating' };
}

/** The propagation policy is recorded as a finalizer, until the garbage collector has carried it out. */
function withPolicy(finalizers: readonly string[], policy: PropagationPolicy | undefined): string[] {
  if (policy === undefined) return [...finalizers];
  const others = finalizers.filter((name) => name !== 'orphan' && name !== 'foregroundDeletion');
  if (policy === 'Orphan') return [...others, 'orphan'];
  return policy === 'Foreground' ? [...others, 'foregroundDeletion'] : others;
}

function checkPreconditions({ served }: ResourceKind, options: DeleteOptions, stored: JsonObject): void {
  const { name, uid = '', resourceVersion = '' } = metadataOf(stored);
  const refuse = (what: string, wanted: string, found: string, guess: string): Error => {
    const qualified = served.group === '' ? served.kind : `${served.kind}.${served.group}`;
    const problem =
      `the ${what} in the precondition (${wanted}) does not match the ${what} in record (${found}). ` +
      `The object might have been ${guess}`;
    const message = `Operation cannot be fulfilled on ${qualified} "${name}": ${problem}`;
    return apiError('Conflict', message, { ...resourceDetails(served, name), kind: served.kind });
  };
  if (options.uid !== undefined && options.uid !== uid) {
    throw refuse('UID', options.uid, uid, 'deleted and then recreated');
  }
  if (options.resourceVersion !== undefined && options.resourceVersion !== resourceVersion) {
    throw refuse('ResourceVersion', options.resourceVersion, resourceVersion, 'modified');
  }
}
