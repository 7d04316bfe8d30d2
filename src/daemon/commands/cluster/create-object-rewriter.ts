import type { KubernetesObject } from '../../../api/meta.ts';
import type { Resource } from '../../../api/resource.ts';
import { prefixOf } from '../../../apiserver/registry/storage-key.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';

/** Returns the writes that apply `change` to all objects of a kind. An object that is returned as it is gets no write. */
export type PlanObjectRewrites = <T extends KubernetesObject>(
  resource: Resource<T>,
  change: (object: T) => T,
) => readonly WriteOperation[];

export function createObjectRewriter(range: (prefix: string) => readonly StoredEntry[]): PlanObjectRewrites {
  return <T extends KubernetesObject>(resource: Resource<T>, change: (object: T) => T) =>
    range(prefixOf(resource)).flatMap(({ key, value }): WriteOperation[] => {
      const object = JSON.parse(Buffer.from(value).toString()) as T; // validated when it was stored
      const changed = change(object);
      return changed === object ? [] : [{ kind: 'put', key, value: Buffer.from(JSON.stringify(changed)) }];
    });
}
