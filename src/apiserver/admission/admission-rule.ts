import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Condition, WriteOperation } from '../../consensus/store/store.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import type { User } from '../authn/user.ts';
import type { Exchange } from '../http/exchange.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { PolicyCache } from '../authz/policy-cache.ts';
import type { OwnershipIndex } from '../builtin-controllers/ownership-index.ts';
import type { TenantWriteLimits } from '../flow/tenant-write-limits.ts';
import type { HideHostPaths } from '../hide-host-paths.ts';
import type { Quotas } from '../quota/quotas.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { NamespacedName } from '../registry/storage-key.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { JsonObject } from '../../base/json-object.ts';

/** The dependencies of every write and of the admission rules. */
export interface WriteDeps {
  readonly store: WritableStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: KindRegistry;
  readonly authorizer: Authorizer;
  readonly policies: PolicyCache;
  readonly quotas: Quotas;
  readonly ownerLimits: TenantWriteLimits;
  /** Finds what a deletion takes with it. Absent without an audit log. */
  readonly ownership?: OwnershipIndex | undefined;
  /** Absent in a plan, which stores nothing. */
  readonly hideHostPaths?: HideHostPaths | undefined;
  readonly forecastWrite?: PredictWriteWarnings | undefined;
}

/** Returns the Warnings of a write that has passed admission and is not committed yet. Never rejects. */
export type PredictWriteWarnings = (
  deps: WriteDeps,
  user: User,
  write: PendingWrite,
) => Promise<readonly string[]>;

export interface PendingWrite {
  /** Absent for the server's own writes. */
  readonly exchange?: Exchange | undefined;
  readonly key: string;
  readonly stored: JsonObject | undefined;
  /** Has a deletion timestamp if the write is a deletion. */
  readonly object: JsonObject;
}

export interface AdmissionRequest {
  readonly operation: 'create' | 'delete' | 'update';
  readonly kind: ResourceKind;
  readonly place: NamespacedName;
  readonly subresource?: string | undefined;
  readonly user: User;
  /** Set if the write applies a manifest: the field manager of the tool. */
  readonly declaredBy?: string | undefined;
  readonly isDryRun?: boolean | undefined;
  /** The other fields of the request's CreateOptions, UpdateOptions or DeleteOptions. */
  readonly options?: JsonObject | undefined;
  /** Receives Warnings and audit annotations, also if the write is refused. Absent for the server's own writes. */
  readonly exchange?: Pick<Exchange, 'log' | 'warnings'> | undefined;
  /** The object to store. Absent on delete. */
  readonly object?: JsonObject;
  /** The stored object. Absent on create. */
  readonly stored?: JsonObject;
}

/** A rule that looks only at the object, so that it can also run without a cluster. It throws to reject the write. */
export type ObjectRule = (
  request: Pick<AdmissionRequest, 'object' | 'place' | 'stored' | 'subresource'> & {
    readonly kind: Pick<ResourceKind, 'served'>;
  },
) => undefined;

export interface AdmissionResult {
  /** Replaces the request's `object`. */
  readonly object?: JsonObject;
  /** Preconditions of the commit. The write is retried if one fails. */
  readonly conditions?: readonly Condition[];
  /** Committed together with the object. */
  readonly companions?: readonly WriteOperation[];
}

/**
 * A rule that also reads other objects. It throws to reject the write, or returns its additions. It reads this member's
 * cache, which may lag, so anything that must not be raced belongs in `conditions`.
 */
export type AdmissionRule = (request: AdmissionRequest, deps: WriteDeps) => AdmissionResult | undefined;
