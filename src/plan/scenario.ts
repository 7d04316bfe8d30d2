import type { Instance } from '../api/generated/instance.ts';
import { instances, instanceSets } from '../api/generated/resources.ts';
import { findOwningSet } from '../api/instance/instance-set.ts';
import { hasDisposableDisks } from '../api/instance/set-marks.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Effect, PlannedObject } from '../api/plan.ts';
import type { ObjectName, Resource } from '../api/resource.ts';
import { viewStore, type StoreView } from '../apiserver/admission/store-view.ts';
import { prefixOf, storageKey } from '../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../apiserver/schema/decode-json.ts';
import { encodeJson } from '../apiserver/schema/encode-json.ts';
import { memoize } from '../base/memoize.ts';
import type { StoredEntry } from '../consensus/store/store.ts';
import { describeRef, formatRef, refOf } from '../manifests/object-ref.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { describeUndo } from './describe-undo.ts';
import type { OverlayStore } from './overlay-store.ts';

/** One written object. `before` is absent if it is created, and `after` if it is deleted or being deleted. */
export interface ObjectTransition<T extends KubernetesObject = KubernetesObject> {
  readonly before: T | undefined;
  readonly after: T | undefined;
}

export interface AffectedObject extends PlannedObject {
  readonly effects: Effect[];
  /** The request names the object, so the caller sees its effects even without the permission to read it. */
  readonly isRequested?: boolean;
}

/** The cluster before and after some writes, and the effects that have been found so far. */
export class Scenario {
  readonly store: OverlayStore;
  readonly before: StoreView;
  readonly #nowMs: number;
  readonly #affected = new Map<string, AffectedObject>();
  /** Decoded objects are cached, because each stage of the forecast lists the transitions again. */
  readonly #decode = memoize(({ value }: StoredEntry) => decodeStoredJson(value));

  constructor(store: OverlayStore, nowMs: number) {
    this.#nowMs = nowMs;
    this.store = store;
    this.before = viewStore(store.before);
  }

  /** The view caches what it reads, so take a new one after each write. */
  viewAfter(): StoreView {
    return viewStore(this.store);
  }

  /** Lists the written objects of a kind, or of all kinds if none is given. */
  listTransitions<T extends KubernetesObject>(resource?: Resource<T>): readonly ObjectTransition<T>[] {
    const prefix = resource === undefined ? '/registry/' : prefixOf(resource);
    const read = (entry: StoredEntry | undefined): T | undefined => {
      const object = entry && (this.#decode(entry) as T); // validated when written
      return object !== undefined && isDeleting(object.metadata) ? undefined : object;
    };
    return [...this.store.entries]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, entry]) => ({ before: read(this.store.before.get(key)), after: read(entry) }));
  }

  listCreated<T extends KubernetesObject>(resource: Resource<T>): readonly T[] {
    return this.listTransitions(resource).flatMap(({ before, after }) => (before ? [] : (after ?? [])));
  }

  isWritten(resource: Resource<KubernetesObject>, name: ObjectName): boolean {
    return this.store.entries.has(storageKey(prefixOf(resource), name));
  }

  isRequested(resource: Resource<KubernetesObject>, name: ObjectName): boolean {
    return this.#find(resource, name)?.isRequested === true;
  }

  /** Writes without admission, for what controllers and members would do. */
  put<T extends KubernetesObject>(resource: Resource<T>, object: T): void {
    const key = storageKey(prefixOf(resource), object.metadata);
    this.store.write([{ kind: 'put', key, value: Buffer.from(encodeJson(object)) }]);
  }

  remove(resource: Resource<KubernetesObject>, name: ObjectName): void {
    this.store.write([{ kind: 'delete', key: storageKey(prefixOf(resource), name) }]);
  }

  /** Lists an object of the request, which may end up without any effect. */
  request(object: KubernetesObject, place: Pick<PlannedObject, 'file' | 'line'>): void {
    const ref = refOf(object);
    const { effects = [] } = this.#affected.get(formatRef(ref)) ?? {};
    this.#affected.set(formatRef(ref), { ...ref, ...place, effects, isRequested: true });
  }

  /** Records the erasure of a disk, and the deadline for restoring it from the trash. */
  noteErasure(object: KubernetesObject, message: string, cause?: KubernetesObject): void {
    const undo = describeUndo(this.before, this.viewAfter(), object, this.#nowMs, cause);
    // The set as it was before counts, so that one commit cannot both declare the disks disposable and erase them.
    const owner = object.kind === instances.kind ? findOwningSet(object as Instance) : undefined; // its kind was checked
    const set = owner && this.before.get(instanceSets, { ...object.metadata, name: owner.name });
    const mark = set !== undefined && hasDisposableDisks(set.spec) && ({ isDisposable: true } as const);
    this.note(object, { type: 'Erase', message: message + undo, ...mark }, cause);
  }

  /** Records an effect. An object has each type of effect once, and a later one of the same type only adds its fields. */
  note(object: KubernetesObject, effect: Effect, cause?: KubernetesObject): void {
    const ref = refOf(object);
    const affected = this.#affected.get(formatRef(ref)) ?? { ...ref, effects: [] };
    this.#affected.set(formatRef(ref), affected);
    const { effects } = affected;
    const index = effects.findIndex(({ type }) => type === effect.type);
    const earlier = effects[index];
    // A second obstacle must not be attributed to the cause of the first.
    if (earlier?.type === 'Blocked' && earlier.cause !== undefined) return;
    if (earlier?.type === 'AtRisk' && !earlier.message.includes(effect.message))
      effects[index] = {
        ...earlier,
        ...(effect.isDetach && { isDetach: true }),
        message: `${earlier.message}; ${effect.message}`,
      };
    else if (earlier !== undefined) effects[index] = { ...earlier, ...effect };
    else effects.push(cause === undefined ? effect : { ...effect, cause: describeRef(refOf(cause)) });
  }

  effectsOf(resource: Resource<KubernetesObject>, name: ObjectName): readonly Effect[] {
    return this.#find(resource, name)?.effects ?? [];
  }

  listAffected(): readonly AffectedObject[] {
    return [...this.#affected.values()];
  }

  #find({ apiVersion, kind }: Resource<KubernetesObject>, metadata: ObjectName): AffectedObject | undefined {
    return this.#affected.get(formatRef(refOf({ apiVersion, kind, metadata })));
  }
}
