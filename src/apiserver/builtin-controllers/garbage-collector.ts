import type { OwnerReference } from '../../api/meta.ts';
import { storedKinds } from '../registry/kind-registry.ts';
import { rbacGroup } from '../authz/policy-rule.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { storageKey } from '../registry/storage-key.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { findDeleter } from '../registry/find-deleter.ts';
import {
  updateStoredObject,
  deleteStoredObject,
  withoutFinalizer,
  type StoredObject,
} from './update-stored-object.ts';
import type { ControllerContext } from './controller-context.ts';
import { runForEach } from '../../base/run-for-each.ts';

/** Deletes objects whose owners are all gone, and releases owners that wait for their dependents. */
export async function collectGarbage(context: ControllerContext): Promise<void> {
  const { index } = context;
  const find = createFinder(context);
  // Each object is read just before it is handled, because handling one may change the next.
  const settle = (keys: Iterable<string>, one: (found: StoredObject) => Promise<void>): Promise<void> =>
    runForEach(
      [...keys],
      async (key) => {
        const found = find(key);
        if (found !== undefined) await one(found);
      },
      context.signal,
    );
  try {
    await settle(index.waiting, (owner) => settleOwner(context, owner, find));
  } finally {
    await settle(index.suspects, (suspect) => settleDependent(context, suspect));
  }
}

type Find = (key: string) => StoredObject | undefined;

function createFinder({ registry, store }: ControllerContext): Find {
  const byPrefix = new Map([...storedKinds(registry)].map((kind) => [kind.prefix, kind]));
  return (key) => {
    const kind = byPrefix.get(key.split('/').slice(0, 4).join('/').concat('/'));
    const entry = store.get(key);
    if (kind === undefined || entry === undefined) return undefined;
    return { kind, entry, object: kind.codec.decode(entry) };
  };
}

async function settleOwner(context: ControllerContext, owner: StoredObject, find: Find): Promise<void> {
  const { uid = '', namespace, finalizers = [], deletionTimestamp } = metadataOf(owner.object);
  if (deletionTimestamp === undefined) return;
  const refersToOwner = ({ uid: other }: OwnerReference): boolean => other === uid;
  // A namespaced owner does not wait for dependents in other namespaces.
  const isNear = ({ object }: StoredObject): boolean =>
    namespace === undefined || metadataOf(object).namespace === namespace;
  const dependents = Array.from(context.index.dependentsOf(uid), find)
    .filter((one) => one !== undefined)
    .filter(isNear);
  if (finalizers.includes('orphan')) {
    for (const dependent of dependents.filter((one) => !isRightTo(owner, one)))
      await dropReferences(context, dependent, refersToOwner);
    await updateStoredObject(context, owner, withoutFinalizer(owner.object, 'orphan'));
  } else if (finalizers.includes('foregroundDeletion')) {
    for (const dependent of dependents)
      await deleteStoredObject(context, dependent, 'Foreground', findDeleter(owner.object));
    const isBlocking = ({ object, entry }: StoredObject): boolean =>
      context.store.get(entry.key) !== undefined &&
      ownersOf(object).some((reference) => refersToOwner(reference) && reference.blockOwnerDeletion === true);
    if (dependents.some(isBlocking)) return;
    await updateStoredObject(context, owner, withoutFinalizer(owner.object, 'foregroundDeletion'));
  }
}

/**
 * Whether the dependent is an instance's Role or binding, which must never be orphaned: RBAC grants by name, so the user would
 * keep access to the next instance of that name.
 */
function isRightTo(owner: StoredObject, dependent: StoredObject): boolean {
  return owner.kind.prefix === instancePrefix && dependent.kind.served.group === rbacGroup;
}

async function settleDependent(context: ControllerContext, dependent: StoredObject): Promise<void> {
  const owners = ownersOf(dependent.object);
  const { namespace, deletionTimestamp } = metadataOf(dependent.object);
  const fates = owners.map((reference) => findOwnerState(context, reference, namespace));
  if (deletionTimestamp !== undefined || fates.every((fate) => fate === 'there')) {
    context.index.acquit(dependent.entry.key);
  } else if (fates.every((fate) => fate === 'gone')) {
    await deleteStoredObject(context, dependent, 'Background', context.index.deleterOf(dependent.entry.key));
  } else if (fates.includes('gone')) {
    await dropReferences(context, dependent, (reference) => fates[owners.indexOf(reference)] === 'gone');
  }
}

/** An owner of a kind that is not served cannot be looked up. It counts as alive, because a deletion cannot be undone. */
export function findOwnerState(
  { registry, store }: Pick<ControllerContext, 'registry' | 'store'>,
  { apiVersion, kind, name, uid }: OwnerReference,
  namespace: string | undefined,
): 'gone' | 'there' | 'unknown' {
  const owner = registry
    .list()
    .find((candidate) => candidate.apiVersion === apiVersion && candidate.served.kind === kind);
  if (owner === undefined) return 'unknown';
  if (owner.served.namespaced && namespace === undefined) return 'gone';
  const place = owner.served.namespaced ? { name, namespace } : { name };
  const entry = store.get(storageKey(owner.prefix, place));
  return entry !== undefined && metadataOf(owner.codec.decode(entry)).uid === uid ? 'there' : 'gone';
}

function ownersOf(object: JsonObject): readonly OwnerReference[] {
  return metadataOf(object).ownerReferences ?? [];
}

async function dropReferences(
  context: ControllerContext,
  dependent: StoredObject,
  isDropped: (reference: OwnerReference) => boolean,
): Promise<void> {
  const ownerReferences = ownersOf(dependent.object).filter((reference) => !isDropped(reference));
  const metadata = { ...metadataOf(dependent.object), ownerReferences };
  await updateStoredObject(context, dependent, withMetadata(dependent.object, metadata));
}
