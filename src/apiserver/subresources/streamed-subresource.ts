import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { User } from '../authn/user.ts';
import type { ResourceVerb } from '../http/request-info.ts';
import type { JsonObject } from '../../base/json-object.ts';

/** A subresource that is not stored with its object, such as an image's content. */
export interface StreamedSubresource {
  readonly group: string;
  readonly plural: string;
  readonly name: string;
  readonly verbs: readonly ResourceVerb[];
  /** Finds the object or throws. For handlers that need no stored object, such as proxies and imports. */
  readonly find?: (name: string) => JsonObject;
  /**
   * Called after authentication, authorization and a fresh read of the object. Writes the response itself, with no
   * deadline other than the signal. May throw an `ApiError` before it has written anything.
   */
  handle(request: SubresourceRequest): Promise<void>;
}

/**
 * The header in which a forwarding member names the request's browser Session. A client that forges it can do no more than end
 * its own shell.
 */
export const sessionHeader = 'muster-session';

export interface SubresourceRequest {
  readonly verb: ResourceVerb;
  /** The object as the API returns it. Must not be modified. */
  readonly object: JsonObject;
  /** Reads the current version of the object, for long operations. */
  readonly readAgain: () => Promise<JsonObject>;
  readonly namespace: string | undefined;
  /** The path after the subresource. */
  readonly rest: string;
  readonly query: URLSearchParams;
  readonly user: User;
  /** Opens an in-process connection to the API, whose requests are authorized, admitted and audited as those of `user`. */
  readonly connectAsUser: (extra?: User['extra']) => Duplex;
  /** The sender's Session, on this member or on the one that forwarded the request. */
  readonly session?: { readonly name: string; readonly hasEnded: () => boolean } | undefined;
  /** Describes an error without the host's paths, for one that is sent after the response has begun. */
  readonly describeFailure: (error: unknown) => string;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Aborts when the client is gone or the server stops. */
  readonly signal: AbortSignal;
  /** Aborts only when the server stops. */
  readonly stopping: AbortSignal;
}
