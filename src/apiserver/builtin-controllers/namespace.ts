import { isDeepStrictEqual } from 'node:util';
import type { ConditionUpdate } from '../../api/conditions.ts';
import { storedKinds } from '../registry/kind-registry.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { qualifiedResource } from '../registry/refusals.ts';
import { namespacePrefix, storageKey } from '../registry/storage-key.ts';
import { withConditions } from '../registry/with-conditions.ts';
import {
  updateStoredObject,
  deleteObjectsUnderPrefix,
  readDeletionState,
  type StoredObject,
} from './update-stored-object.ts';
import type { ControllerContext } from './controller-context.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import { runForEach } from '../../base/run-for-each.ts';

/** Deletes the content of terminating namespaces, and then the namespaces. */
export async function finalizeTerminatingNamespaces(context: ControllerContext): Promise<void> {
  const kind = context.registry.find('', 'v1', 'namespaces');
  if (kind === undefined) return;
  const finalize = async (entry: StoredEntry): Promise<void> => {
    const object = kind.codec.decode(entry);
    if (metadataOf(object).deletionTimestamp !== undefined)
      await emptyNamespace(context, { kind, entry, object });
  };
  await runForEach(context.store.range(namespacePrefix).entries, finalize, context.signal);
}

async function emptyNamespace(context: ControllerContext, stored: StoredObject): Promise<void> {
  const namespace = stored.object;
  const { name } = metadataOf(namespace);
  const remaining: string[] = [];
  const held = new Map<string, number>();
  for (const content of storedKinds(context.registry)) {
    if (!content.served.namespaced) continue;
    const prefix = storageKey(content.prefix, { namespace: name, name: '' });
    const count = await deleteObjectsUnderPrefix(context, content, prefix);
    if (count === 0) continue;
    remaining.push(`${qualifiedResource(content.served)} has ${count} resource instances`);
    countFinalizers(context, { prefix, held });
  }
  if (remaining.length === 0) {
    await updateStoredObject(context, stored, { ...namespace, spec: { finalizers: [] } });
    return;
  }
  const told = withConditions(namespace, describeRemaining(remaining, held), context.clock.now());
  if (!isDeepStrictEqual(told, namespace)) await updateStoredObject(context, stored, told);
}

interface HeldContent {
  readonly prefix: string;
  /** How many objects wait for each finalizer. */
  readonly held: Map<string, number>;
}

function countFinalizers({ store }: ControllerContext, { prefix, held }: HeldContent): void {
  for (const entry of store.range(prefix).entries) {
    for (const finalizer of readDeletionState(entry).finalizers) {
      held.set(finalizer, (held.get(finalizer) ?? 0) + 1);
    }
  }
}

function describeRemaining(
  remaining: readonly string[],
  held: ReadonlyMap<string, number>,
): readonly ConditionUpdate[] {
  const waits = [...held].map(([finalizer, count]) => `${finalizer} in ${count} resource instances`);
  return [
    {
      type: 'NamespaceContentRemaining',
      status: 'True',
      reason: 'SomeResourcesRemain',
      message: `Some resources are remaining: ${remaining.join(', ')}`,
    },
    {
      type: 'NamespaceFinalizersRemaining',
      ...(held.size === 0
        ? {
            status: 'False',
            reason: 'ContentHasNoFinalizers',
            message: 'All content-preserving finalizers finished',
          }
        : {
            status: 'True',
            reason: 'SomeFinalizersRemain',
            message: `Some content in the namespace has finalizers remaining: ${waits.join(', ')}`,
          }),
    },
  ];
}
