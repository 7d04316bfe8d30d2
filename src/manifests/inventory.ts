import { isDeepStrictEqual } from 'node:util';
import { configMaps, type ConfigMap } from '../api/builtin.ts';
import { inventoryKey, inventoryName } from '../api/declared/inventory.ts';
import { managedByLabel, managedByMuster } from '../api/names.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import { manifestFieldManager } from './apply-manifest.ts';
import { formatRef, type ObjectRef } from './object-ref.ts';

/** Records which objects came from which file, to distinguish a removed object from one that was never ours. */
export type Inventory = ReadonlyMap<string, readonly ObjectRef[]>;

/** A pseudo file name for objects that are in no file any more, but still exist. */
export const removedObjectsPseudoFile = '(vanished)';

function buildInventory(source: string, directory: string, inventory: Inventory): ConfigMap {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      ...inventoryName(source),
      labels: { [managedByLabel]: managedByMuster },
      annotations: { 'muster.dev/manifest-directory': directory },
    },
    data: { [inventoryKey]: JSON.stringify(Object.fromEntries(inventory)) },
  };
}

export function mergeInventories(before: Inventory, after: Inventory): Inventory {
  const files = new Set([...before.keys(), ...after.keys()]);
  return new Map(
    [...files].map((file) => {
      const refs = [...(before.get(file) ?? []), ...(after.get(file) ?? [])];
      return [file, [...new Map(refs.map((ref) => [formatRef(ref), ref])).values()]] as const;
    }),
  );
}

export function withRemovedObjects(inventory: Inventory, refs: readonly ObjectRef[]): Inventory {
  return refs.length === 0 ? inventory : new Map([...inventory, [removedObjectsPseudoFile, refs]]);
}

/** Writes nothing if the stored inventory is already equal. */
export async function writeInventory(
  clusterApi: Pick<ClusterWriter, 'apply'>,
  { id, directory }: { readonly id: string; readonly directory: string },
  stored: ConfigMap | undefined,
  inventory: Inventory,
  signal: AbortSignal,
): Promise<ConfigMap> {
  const desired = buildInventory(id, directory, inventory);
  if (stored !== undefined && isDeepStrictEqual(stored.data, desired.data)) return stored;
  const options = { fieldManager: manifestFieldManager, isForced: true };
  return clusterApi.apply(configMaps, desired, options, signal);
}
