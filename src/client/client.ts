import type { Observable } from 'rxjs';
import type { KubernetesObject, ObjectMeta } from '../api/meta.ts';
import type { ObjectName, Resource } from '../api/resource.ts';

/**
 * A typed client for one cluster. A name without a namespace is in that of the kubeconfig's context.
 * A refusal, an unreachable server and a timeout all reject with an `ApiError`.
 */
export interface Client {
  /** The namespace of the kubeconfig's context, or `default`. */
  readonly namespace: string;
  /** Resolves to undefined if the object does not exist. */
  get<T extends KubernetesObject>(resource: Resource<T>, name: ObjectName | string): Promise<T | undefined>;
  list<T extends KubernetesObject>(resource: Resource<T>, options?: ListOptions): Promise<T[]>;
  /** Server-side apply: creates or updates the object. Fields that this manager applied before and now omits are removed. */
  apply<T extends KubernetesObject>(
    resource: Resource<T>,
    object: Manifest<NoInfer<T>>,
    options: ApplyOptions,
  ): Promise<T>;
  /** Server-side apply of an existing object's status. */
  applyStatus<T extends KubernetesObject>(
    resource: Resource<T>,
    object: Manifest<NoInfer<T>>,
    options: ApplyOptions,
  ): Promise<T>;
  /** Also resolves if the object does not exist. It may still be there afterwards, until its finalizers are done. */
  delete<T extends KubernetesObject>(resource: Resource<T>, name: ObjectName | string): Promise<void>;
  /** Emits `ADDED` for each existing object, and then each change. Each subscription has its own connection. */
  watch<T extends KubernetesObject>(resource: Resource<T>, options?: WatchOptions): Observable<Change<T>>;
  /** Resolves once the cache is filled. */
  informer<T extends KubernetesObject>(resource: Resource<T>, options?: WatchOptions): Promise<Informer<T>>;
  /** Resolves when the condition holds for the object's current spec. Rejects if the object is deleted, or is `Stalled` instead of `Ready`. */
  waitFor<T extends KubernetesObject>(
    resource: Resource<T>,
    name: ObjectName | string,
    condition: string,
    options?: WaitOptions,
  ): Promise<T>;
}

/** The fields of an object that one field manager applies. `apiVersion` and `kind` come from the resource. */
export type Manifest<T extends KubernetesObject> = Partial<Omit<T, 'metadata'>> & {
  readonly metadata: ObjectMeta;
};

export interface ListOptions {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface WatchOptions extends ListOptions {
  /** Called with each failure after which the watch reconnects automatically. */
  readonly onRetry?: (error: Error) => void;
}

export interface ApplyOptions {
  /** The name of your program, under which the server records the fields that it owns. */
  readonly fieldManager: string;
  /** Takes over fields of other managers, instead of failing with `Conflict`. */
  readonly force?: boolean;
  readonly dryRun?: boolean;
}

export interface WaitOptions {
  /** The condition status to wait for. The default is `True`. */
  readonly status?: 'False' | 'True' | 'Unknown';
  /** How long to wait. The default is five minutes. */
  readonly timeoutMs?: number;
}

export interface Change<T> {
  readonly type: 'ADDED' | 'DELETED' | 'MODIFIED';
  readonly object: T;
}

/** A local copy of some objects, which follows the cluster until it is stopped. Do not modify the objects. */
export interface Informer<T> {
  /** A name without a namespace is in the namespace that is watched, or else in the client's. */
  get(name: ObjectName | string): T | undefined;
  list(): T[];
  /** Emits `ADDED` for each cached object, and then each change after it is in the cache. Fails if the watch is refused. */
  readonly changes: Observable<Change<T>>;
  stop(): void;
}
