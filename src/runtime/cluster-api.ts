import type { TombstoneCause } from '../api/generated/own-writes.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { ObjectName, Resource } from '../api/resource.ts';

/**
 * The Kubernetes API client of controllers, the host agent and the manifest sync. Every rejection is an `ApiError`; on
 * a `Conflict`, read again and retry. Every call takes a signal and has its own deadline.
 */
export interface ClusterApi extends ClusterReader, ClusterWriter {
  watch<T extends KubernetesObject>(
    resource: Resource<T>,
    options: WatchOptions,
    signal: AbortSignal,
  ): AsyncIterable<WatchEvent<T>>;
}

export interface ClusterReader {
  /** Returns undefined if the object does not exist. */
  get<T extends KubernetesObject>(
    resource: Resource<T>,
    name: ObjectName,
    signal: AbortSignal,
  ): Promise<T | undefined>;
  list<T extends KubernetesObject>(
    resource: Resource<T>,
    options: ListOptions,
    signal: AbortSignal,
  ): Promise<ObjectList<T>>;
}

export interface ClusterWriter {
  create<T extends KubernetesObject>(
    resource: Resource<T>,
    object: T,
    signal: AbortSignal,
    options?: {
      readonly isDryRun?: boolean;
      readonly fieldManager?: string;
      readonly fieldValidation?: 'Strict';
    },
  ): Promise<T>;
  /** Sends the whole object back; its resourceVersion is the precondition. */
  update<T extends KubernetesObject>(resource: Resource<T>, object: T, signal: AbortSignal): Promise<T>;
  /** A JSON merge patch (RFC 7386). Put `metadata.resourceVersion` into it to make it conditional. */
  mergePatch<T extends KubernetesObject>(
    resource: Resource<T>,
    name: ObjectName,
    patch: object,
    options: PatchOptions,
    signal: AbortSignal,
  ): Promise<T>;
  /**
   * Server-side apply: creates or updates the object. Fields that the manager no longer lists are removed, unless they
   * have another owner. Changing another owner's field is a `Conflict`.
   */
  apply<T extends KubernetesObject>(
    resource: Resource<T>,
    object: T,
    options: ApplyOptions,
    signal: AbortSignal,
  ): Promise<T>;
  /** Succeeds if the object does not exist. */
  delete<T extends KubernetesObject>(
    resource: Resource<T>,
    name: ObjectName,
    options: DeleteOptions,
    signal: AbortSignal,
  ): Promise<void>;
}

export interface ListOptions {
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Absent is linearizable. `0` reads the member's cache, even without quorum. */
  readonly resourceVersion?: string;
}

export interface WatchOptions extends ListOptions {
  readonly resourceVersion: string;
}

export interface PatchOptions {
  readonly subresource?: 'peer' | 'status';
  /** Everything is checked, and nothing written. */
  readonly isDryRun?: boolean;
  readonly fieldManager?: string;
}

export interface ApplyOptions {
  readonly fieldManager: string;
  /** Takes over conflicting fields instead of failing. */
  readonly isForced: boolean;
  /** Everything is checked, and nothing written. */
  readonly isDryRun?: boolean;
}

export interface DeleteOptions {
  readonly uid?: string;
  readonly resourceVersion?: string;
  /** The user for whom a controller deletes, for the audit log. */
  readonly requestedBy?: string | undefined;
  /** If set, the disk of an instance or volume is erased at once instead of going to the trash. */
  readonly purge?: boolean | undefined;
  /** Everything is checked, and nothing deleted. */
  readonly isDryRun?: boolean;
  /** Keeps the object's manifest from creating it again. `successor` is what it has become, such as `web2`. Only for Muster itself. */
  readonly tombstone?: { readonly cause: TombstoneCause; readonly successor?: string } | undefined;
}

export interface ObjectList<T> {
  readonly resourceVersion: string;
  readonly items: readonly T[];
}

export type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'DELETED' | 'MODIFIED'; readonly object: T }
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string };
