import type { KubernetesObject } from './meta.ts';

/**
 * Returns the object without `metadata.managedFields`, which is as large as the rest, affects no decision, and is rarely of
 * interest to users.
 */
export function withoutManagedFields<T extends KubernetesObject>(object: T): T {
  if (object.metadata.managedFields === undefined) return object;
  const { managedFields: _owners, ...metadata } = object.metadata;
  return { ...object, metadata };
}
