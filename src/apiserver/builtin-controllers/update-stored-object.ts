import { ignoreReasons } from '../../api/api-error.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { viewStore } from '../admission/store-view.ts';
import { recordDecisions } from '../declared/record-decisions.ts';
import { reportUnlistedWrites } from '../declared/report-unlisted-writes.ts';
import { typesOfKind } from '../managed-fields/field-types.ts';
import { updateManagedFields } from '../managed-fields/track-write.ts';
import { typeOfObject } from '../managed-fields/typed/field-type.ts';
import { commitWrite, replaceStored } from '../registry/commit-write.ts';
import { memoize } from '../../base/memoize.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { metadataOf, withMetadata, withoutEmptyLists } from '../registry/metadata-of.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { DeleteOptions, PropagationPolicy } from '../verbs/write/delete-options.ts';
import { removeObject } from '../verbs/write/remove-object.ts';
import { type ControllerContext, controllerUser } from './controller-context.ts';

/** An entry with its kind, decoded. */
export interface StoredObject {
  readonly kind: ResourceKind;
  readonly entry: StoredEntry;
  readonly object: JsonObject;
}

/** The field manager of the server's own edits. */
const manager = 'muster-apiserver';

/**
 * Writes the changed object back, or deletes it if it is terminating and nothing holds it any more. A conflict is not
 * retried, because the conflicting change triggers another pass.
 */
export async function updateStoredObject(
  { store, clock, registry, logger, term, signal }: ControllerContext,
  { kind, entry }: Omit<StoredObject, 'object'>,
  edited: JsonObject,
): Promise<void> {
  const self = { name: manager, operation: 'Update', apiVersion: kind.apiVersion, subresource: '' } as const;
  const stored = kind.codec.decode(entry);
  const change = { stored, object: edited, type: typeOfObject(kind.served.schema) };
  const isEnding = metadataOf(stored).deletionTimestamp !== undefined;
  const { object: recorded = edited, unlisted = [] } = isEnding
    ? {}
    : recordDecisions(viewStore(store), 'controller', change);
  reportUnlistedWrites(logger, unlisted);
  // Updates managedFields, so that removed fields lose their owners.
  const object = updateManagedFields(
    { kind: 'update', self, sent: undefined, isPatch: false },
    {
      stored,
      isChanged: true,
      time: formatTimestamp(clock.now()),
      findType: typesOfKind(registry, kind),
      object: withMetadata(recorded, withoutEmptyLists(metadataOf(recorded))),
    },
  );
  const { operation, isRemoval } = replaceStored(kind, entry.key, object);
  const conditions = [{ key: entry.key, revision: entry.revision }];
  await commitWrite({ store }, { operation, isRemoval, conditions, isDryRun: false, term }, signal);
}

export function withoutFinalizer(object: JsonObject, finalizer: string): JsonObject {
  const metadata = metadataOf(object);
  const finalizers = (metadata.finalizers ?? []).filter((name) => name !== finalizer);
  return withMetadata(object, { ...metadata, finalizers });
}

/** Deletes an object only in the version that was evaluated. If it has changed since, even in this pass, it is kept. */
export async function deleteStoredObject(
  context: ControllerContext,
  { kind, object }: Omit<StoredObject, 'entry'>,
  propagationPolicy: PropagationPolicy,
  requester?: string,
): Promise<void> {
  const { uid = '', resourceVersion = '' } = metadataOf(object);
  await remove(context, kind, object, {
    isDryRun: false,
    uid,
    resourceVersion,
    propagationPolicy,
    requester,
  });
}

/**
 * Returns an entry's deletion state. Memoized, because every pass checks each object that is left in a terminating
 * namespace.
 */
export const readDeletionState = memoize(({ value }: StoredEntry) => {
  const { deletionTimestamp, finalizers = [] } = metadataOf(decodeStoredJson(value) as JsonObject); // a stored object
  return { isDeleting: deletionTimestamp !== undefined, finalizers };
});

/** Deletes every object below the prefix. Returns how many remain because of their finalizers. */
export async function deleteObjectsUnderPrefix(
  context: ControllerContext,
  kind: ResourceKind,
  prefix: string,
): Promise<number> {
  for (const entry of context.store.range(prefix).entries) {
    if (readDeletionState(entry).isDeleting) continue;
    await remove(context, kind, kind.codec.decode(entry), { isDryRun: false });
  }
  return context.store.range(prefix).entries.length;
}

async function remove(
  context: ControllerContext,
  kind: ResourceKind,
  object: JsonObject,
  { requester, ...options }: DeleteOptions & { readonly requester?: string | undefined },
): Promise<void> {
  const { name, namespace, deletionTimestamp } = metadataOf(object);
  if (deletionTimestamp !== undefined) return;
  const removal = {
    kind,
    place: { name, namespace },
    options,
    user: controllerUser,
    requester,
    term: context.term,
  };
  // The object is already gone, was replaced, or is protected from deletion, which must not hold up the others. The next
  // pass sees what is left.
  await removeObject(context, removal, context.signal).catch(
    ignoreReasons('NotFound', 'Conflict', 'Forbidden'),
  );
}

/** Deletes the entries in one transaction, ignoring finalizers. Deletes none if any of them has changed. */
export async function deleteEntries(
  { store, term, signal }: ControllerContext,
  entries: readonly StoredEntry[],
): Promise<void> {
  if (entries.length === 0) return;
  const conditions = entries.map(({ key, revision }) => ({ key, revision }));
  const operations = entries.map(({ key }) => ({ kind: 'delete', key }) as const);
  await store.commit({ conditions, operations, term }, signal);
}
