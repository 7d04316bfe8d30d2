import { parseJson } from '../../base/json-object.ts';
import type { ConfigMap } from '../builtin.ts';
import type { GitRepository } from '../generated/git-repository.ts';
import { systemNamespace } from '../names.ts';

/** Identifies an object of any kind. Also the stored form in an inventory. */
export interface InventoryEntry {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

export const inventoryKey = 'inventory.json';

export function inventoryName(source: string): { readonly name: string; readonly namespace: string } {
  return { namespace: systemNamespace, name: `manifests-${source}` };
}

/** Uses the UID, so that a later repository with the same name inherits nothing. */
export function inventoryIdOf({ metadata: { uid = '' } }: Pick<GitRepository, 'metadata'>): string {
  return `git-${uid}`;
}

/** Returns the objects of each file. An unparsable text counts as an empty inventory, so that nothing is pruned. */
export function parseInventory(
  stored: ConfigMap | undefined,
): ReadonlyMap<string, readonly InventoryEntry[]> {
  // A user may have edited it, and a guess could delete objects that are not ours.
  const files = parseJson(stored?.data?.[inventoryKey] ?? '') ?? {};
  return new Map(Object.entries(files as Record<string, InventoryEntry[]>));
}

/** The inverse of `sourceAnnotationPrefixOf`. Returns undefined for a directory. */
export function parseRepositorySource(
  source: string,
): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace, name] = /^git:([a-z0-9-]+):([a-z0-9][a-z0-9.-]*)$/.exec(source) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}
