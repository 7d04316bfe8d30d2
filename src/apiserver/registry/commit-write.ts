import type { Condition, Store, WriteOperation } from '../../consensus/store/store.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import { type JsonObject, isJsonObject } from '../../base/json-object.ts';
import { metadataOf } from './metadata-of.ts';
import type { ResourceKind } from './resource-kind.ts';

export interface Write {
  readonly operation: WriteOperation;
  /** Other writes to commit in the same transaction. */
  readonly companions?: readonly WriteOperation[];
  /** The object's own revision, and any other preconditions. */
  readonly conditions: readonly Condition[];
  readonly isDryRun: boolean;
  readonly term?: number | undefined;
  /** The write is part of a deletion, so it is accepted on a full disk. */
  readonly isRemoval?: boolean;
}

export type WriteResult =
  | { readonly kind: 'conflict'; readonly key: string }
  | { readonly kind: 'written'; readonly revision: number }
  /** A dry run: nothing was written, but the write would have succeeded. */
  | { readonly kind: 'dry-run' };

export async function commitWrite(
  { store }: { readonly store: WritableStore },
  { operation, companions = [], conditions, isDryRun, term, isRemoval = false }: Write,
  signal: AbortSignal,
): Promise<WriteResult> {
  if (isDryRun) return dryRun(store, conditions);
  const operations = [operation, ...companions];
  const result = await store.commit(
    {
      conditions,
      operations,
      ...(term === undefined ? {} : { term }),
      ...(isRemoval ? { isRemoval } : {}),
    },
    signal,
  );
  if (result.kind === 'conflict') return { kind: 'conflict', key: result.key };
  return { kind: 'written', revision: result.revision };
}

function dryRun(store: Store, conditions: readonly Condition[]): WriteResult {
  const broken = conditions.find(({ key, revision }) => (store.get(key)?.revision ?? 0) !== revision);
  return broken === undefined ? { kind: 'dry-run' } : { kind: 'conflict', key: broken.key };
}

/** Returns the operation that replaces the stored object. A terminating object is deleted once it has no finalizers. */
export function replaceStored(
  { codec }: ResourceKind,
  key: string,
  object: JsonObject,
): { readonly operation: WriteOperation; readonly isRemoval: boolean; readonly isGone: boolean } {
  const isRemoval = metadataOf(object).deletionTimestamp !== undefined;
  const isGone = isRemoval && pendingFinalizers(object).length === 0;
  const operation = isGone
    ? ({ kind: 'delete', key } as const)
    : ({ kind: 'put', key, value: codec.encode(object) } as const);
  return { operation, isRemoval, isGone };
}

/** Returns the finalizers that block the object's removal. Namespaces have a second list in their spec. */
function pendingFinalizers(object: JsonObject): readonly unknown[] {
  const own = metadataOf(object).finalizers ?? [];
  if (object['apiVersion'] !== 'v1' || object['kind'] !== 'Namespace') return own;
  const more = isJsonObject(object['spec']) ? object['spec']['finalizers'] : undefined;
  return Array.isArray(more) ? own.concat(more) : own;
}
