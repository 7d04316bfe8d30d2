import { customResourceDefinitions, events, namespaces } from '../../api/builtin.ts';
import { images, profiles } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { defaultNamespace } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { originalOfSharedCopy } from '../../api/sharing.ts';
import { storedBytesInclude } from '../../apiserver/builtin-controllers/ownership-index.ts';
import { prefixOf } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { listKindsOfCrd } from '../../manifests/kinds.ts';

type AnyResource = Resource<KubernetesObject>;

/** Finds the objects that are deleted with another: its contents, what it owns, and its shared copies. */
export class Dependents {
  readonly #store: StoreReader;
  readonly #resources: readonly AnyResource[];
  readonly #decode = memoize(({ value }: StoredEntry) => decodeStoredJson(value) as KubernetesObject); // validated when written
  /** By namespace, the objects that have an owner, by its UID. */
  readonly #owned = new Map<string | undefined, ReadonlyMap<string, readonly KubernetesObject[]>>();

  constructor(store: StoreReader, resources: readonly AnyResource[]) {
    this.#store = store;
    const byPrefix = new Map(resources.map((resource) => [prefixOf(resource), resource]));
    byPrefix.delete(prefixOf(events));
    this.#resources = [...byPrefix.values()];
  }

  /** Follows the deletion to its end. An object with several owners is included if `isLeaving` holds for the others' UIDs. */
  listAll(deleted: KubernetesObject, isLeaving: (uid: string) => boolean): readonly KubernetesObject[] {
    const found = new Map([[deleted.metadata.uid, deleted]]);
    for (const one of found.values()) {
      const owned = this.#listOwned(one).filter(({ metadata }) =>
        metadata.ownerReferences?.every(({ uid }) => found.has(uid) || isLeaving(uid)),
      );
      for (const dependent of [...this.#listContents(one), ...owned])
        if (!found.has(dependent.metadata.uid)) found.set(dependent.metadata.uid, dependent);
    }
    return [...found.values()].slice(1);
  }

  #listContents(container: KubernetesObject): readonly KubernetesObject[] {
    const { name, namespace } = container.metadata;
    const isA = ({ apiVersion, kind }: AnyResource): boolean =>
      container.kind === kind && container.apiVersion === apiVersion;
    if (isA(namespaces)) return this.#read(this.#resources, name);
    if (isA(customResourceDefinitions)) return this.#read(listKindsOfCrd(container).slice(0, 1));
    if (namespace !== defaultNamespace) return [];
    return this.#read([images, profiles].filter(isA), undefined, `"${name}"`).filter(
      (one) => originalOfSharedCopy(one) === name,
    );
  }

  #listOwned({ metadata: { namespace, uid = '' } }: KubernetesObject): readonly KubernetesObject[] {
    let index = this.#owned.get(namespace);
    if (index === undefined) {
      const pairs = this.#read(this.#resources, namespace, '"ownerReferences"').flatMap((one) =>
        (one.metadata.ownerReferences ?? []).map((owner) => ({ owner: owner.uid, one })),
      );
      const groups = Map.groupBy(pairs, ({ owner }) => owner);
      index = new Map([...groups].map(([owner, all]) => [owner, all.map(({ one }) => one)]));
      this.#owned.set(namespace, index);
    }
    return index.get(uid) ?? [];
  }

  /** Decodes only the objects whose stored form contains the text. */
  #read(resources: readonly AnyResource[], namespace?: string, text = ''): readonly KubernetesObject[] {
    return resources
      .filter(({ namespaced }) => namespaced || namespace === undefined)
      .flatMap((one) => this.#store.range(prefixOf(one) + (namespace ? `${namespace}/` : '')).entries)
      .filter((entry) => storedBytesInclude(entry, text))
      .map(this.#decode);
  }
}
