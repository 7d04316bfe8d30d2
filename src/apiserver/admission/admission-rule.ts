import type { Clock } from '../../base/clock.ts';
import type { Condition, WriteOperation } from '../../consensus/store/store.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import type { User } from '../authn/user.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { PolicyCache } from '../authz/policy-cache.ts';
import type { OwnerLimits } from '../flow/owner-limits.ts';
import type { Quotas } from '../quota/quotas.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { ObjectPlace } from '../registry/storage-key.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { JsonObject } from '../../base/json-object.ts';

/** What every write rests on, and rules look at. */
export interface WriteDeps {
  readonly store: WritableStore;
  readonly clock: Clock;
  readonly registry: KindRegistry;
  readonly authorizer: Authorizer;
  readonly policies: PolicyCache;
  readonly quotas: Quotas;
  readonly ownerLimits: OwnerLimits;
}

export interface AdmissionRequest {
  readonly operation: 'create' | 'delete' | 'update';
  readonly kind: ResourceKind;
  readonly place: ObjectPlace;
  readonly subresource?: string | undefined;
  readonly user: User;
  /** What is about to be stored; absent on delete. */
  readonly object?: JsonObject;
  /** What is there; absent on create. */
  readonly stored?: JsonObject;
}

export interface Admitted {
  /** Takes the place of `object`. */
  readonly object?: JsonObject;
  /** Must still hold when the write is committed; the write is tried again when one does not. */
  readonly conditions?: readonly Condition[];
  /** Committed together with the object. */
  readonly companions?: readonly WriteOperation[];
}

/**
 * A rule that looks beyond the one object. It throws the refusal, or answers what it adds. It reads this member's
 * cache, which may lag: what must not be raced goes into `conditions`.
 */
export type AdmissionRule = (request: AdmissionRequest, deps: WriteDeps) => Admitted | undefined;
