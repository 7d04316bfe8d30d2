import { isDeepStrictEqual } from 'node:util';
import { crdFinalizer, computeCrdStatus } from '../admission/definition.ts';
import { asDefinition, isEstablished } from '../registry/definition-kinds.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { definitionPrefix, storagePrefix } from '../registry/storage-key.ts';
import { withConditions } from '../registry/with-conditions.ts';
import type { ControllerContext } from './controller-context.ts';
import {
  deleteEntries,
  updateStoredObject,
  deleteObjectsUnderPrefix,
  withoutFinalizer,
  type StoredObject,
} from './update-stored-object.ts';

/** Deletes the objects of terminating CRDs, and then the CRDs. Establishes CRDs whose name conflict has ended. */
export async function cleanUpDefinitions(context: ControllerContext): Promise<void> {
  const kind = context.registry.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (kind === undefined) return;
  for (const entry of context.store.range(definitionPrefix).entries) {
    const object = kind.codec.decode(entry);
    const { deletionTimestamp, finalizers = [] } = metadataOf(object);
    if (deletionTimestamp === undefined) await evaluateAgain(context, { kind, entry, object });
    else if (finalizers.includes(crdFinalizer)) await removeObjects(context, { kind, entry, object });
  }
}

/** The CRD that held the conflicting names may have been deleted since. */
async function evaluateAgain(context: ControllerContext, stored: StoredObject): Promise<void> {
  const { object } = stored;
  if (isEstablished(asDefinition(object))) return;
  const judged = { ...object, status: computeCrdStatus(object, context) };
  if (!isDeepStrictEqual(judged, object)) await updateStoredObject(context, stored, judged);
}

async function removeObjects(context: ControllerContext, stored: StoredObject): Promise<void> {
  const { object } = stored;
  const { group, names, versions } = asDefinition(object).spec;
  const prefix = storagePrefix(group, names.plural);
  const served = versions
    .map(({ name }) => context.registry.find(group, name, names.plural))
    .find((kind) => kind !== undefined);
  const remaining =
    served === undefined
      ? await removeUnserved(context, prefix)
      : await deleteObjectsUnderPrefix(context, served, prefix);
  if (remaining === 0) {
    await updateStoredObject(context, stored, withoutFinalizer(object, crdFinalizer));
    return;
  }
  // Report progress for clients that wait for the deletion.
  const told = withConditions(object, [terminating], context.clock.now());
  if (!isDeepStrictEqual(told, object)) await updateStoredObject(context, stored, told);
}

const terminating = {
  type: 'Terminating',
  status: 'True',
  reason: 'InstanceDeletionInProgress',
  message: 'CustomResource deletion is in progress',
} as const;

const batchSize = 100;

/** If no version is served, no client could remove a finalizer, so these objects are deleted regardless of theirs. */
async function removeUnserved(context: ControllerContext, prefix: string): Promise<number> {
  const { store } = context;
  await deleteEntries(context, store.range(prefix).entries.slice(0, batchSize));
  return store.range(prefix).entries.length;
}
