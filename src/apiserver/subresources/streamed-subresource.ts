import type { IncomingMessage, ServerResponse } from 'node:http';
import type { User } from '../authn/user.ts';
import type { ResourceVerb } from '../http/request-info.ts';
import type { JsonObject } from '../../base/json-object.ts';

/** A part of an object that is not stored with it, such as an image's content. Served by whoever knows it. */
export interface StreamedSubresource {
  readonly group: string;
  readonly plural: string;
  readonly name: string;
  readonly verbs: readonly ResourceVerb[];
  /** Where the query and a `NotFound` are another server's, as behind a proxy: finds the object itself, or throws. */
  readonly find?: (name: string) => JsonObject;
  /**
   * Called after authentication, authorization and a fresh read of the object. It writes the response itself, has no
   * deadline but the signal, and may throw an `ApiError` as long as it has written nothing.
   */
  handle(request: SubresourceRequest): Promise<void>;
}

/** In which a member names the Session of a request that it hands on. A client that sends it can only end its own shell by it. */
export const sessionHeader = 'muster-session';

export interface SubresourceRequest {
  readonly verb: ResourceVerb;
  /** The object as the API shows it; it must not be changed. */
  readonly object: JsonObject;
  /** The object as it is by now, for work that took long. */
  readonly readAgain: () => Promise<JsonObject>;
  /** What follows the sub-resource in the path. */
  readonly rest: string;
  readonly query: URLSearchParams;
  readonly user: User;
  /** The Session by which they have signed in, here or at the member that has handed the request on. */
  readonly session?: { readonly name: string; readonly hasEnded: () => boolean } | undefined;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Aborts when the client is gone or the server stops. */
  readonly signal: AbortSignal;
}
