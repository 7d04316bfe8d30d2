import type { StoredEntry } from '../../consensus/store/store.ts';
import type { User } from '../authn/user.ts';
import type { Representation } from '../http/accept.ts';
import type { Exchange } from '../http/exchange.ts';
import type { ResourceRequest } from '../http/request-info.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { JsonObject } from '../../base/json-object.ts';

/** A request that passed authentication, authorization and negotiation, and whose kind is known. */
export interface ResourceContext {
  readonly exchange: Exchange;
  readonly info: ResourceRequest;
  readonly kind: ResourceKind;
  readonly user: User;
  readonly representation: Representation;
  /** The leader term of the client. The store rejects the write if that term has ended. */
  readonly term: number | undefined;
  /** Whether the request is still authorized. Logins and roles can be revoked while a watch is open. */
  readonly isStillAllowed: () => Promise<boolean>;
  /** Whether the user may not see this object of the collection. */
  readonly isHidden?: (object: JsonObject) => boolean;
}

export interface ObjectResult {
  readonly kind: 'object';
  readonly code: number;
  readonly object: JsonObject;
}

/** A page of objects at one revision. */
export interface ListResult {
  readonly kind: 'list';
  readonly code: number;
  readonly entries: readonly StoredEntry[];
  readonly revision: number;
  readonly continue?: string;
  readonly remainingItemCount?: number;
}

/** A response that is not an object of the kind, such as a Status or a review. Never shown as a Table. */
export interface PlainJsonResult {
  readonly kind: 'plain';
  readonly code: number;
  readonly body: unknown;
}

/** The handler has written the response itself, as watches and streams do. */
export interface AlreadySentResult {
  readonly kind: 'written';
}

export type VerbResult = ListResult | ObjectResult | PlainJsonResult | AlreadySentResult;
