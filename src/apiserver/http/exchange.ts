import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, type Http2ServerRequest, type Http2ServerResponse } from 'node:http2';
import type { PeerCertificateSource } from '../../base/net/read-peer-certificate.ts';
import type { Clock } from '../../base/clock.ts';
import type { User } from '../authn/user.ts';
import type { BodyMemoryReservation } from '../flow/body-budget.ts';
import type { RequestInfo } from './request-info.ts';

export type AnyRequest = Http2ServerRequest | IncomingMessage;
export type AnyResponse = Http2ServerResponse | ServerResponse;

export interface DependentObject {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface RequestLog {
  /** The effective user. */
  user: string;
  /** The client's address. */
  address?: string | undefined;
  /** The authenticated user, and the one impersonated with `--as`. */
  sender?: User;
  actsAs?: User;
  /** The user for whom the sender, a controller, acts. The audit log attributes the request to that user. */
  requester?: User | undefined;
  /** The name of the sender's Session. */
  session?: string;
  decision?: { readonly isAllowed: boolean; readonly reason: string };
  /** The name of a created object, which is in the body instead of the path. */
  createdName?: string;
  /** The request was executed as a dry run. The query parameter alone does not prove that. */
  isDryRun?: boolean;
  /** Set by an update that succeeded. A function, so that only an audited request pays for the comparison. */
  listChangedFields?: () => readonly string[];
  /** Present if the request is audited. A deletion adds the objects that the garbage collector will delete because of it. */
  dependents?: DependentObject[];
  /** What admission policies have recorded for the audit log. */
  policyAnnotations?: Readonly<Record<string, string>>;
  /** Set if the audit policy logs bodies. */
  keepsBody?: boolean;
  requestBody?: Buffer;
  /** Releases the request's flow control slot. */
  leave?: () => void;
}

/** One request and its response, for HTTP/1.1 and HTTP/2. */
export interface Exchange {
  readonly request: AnyRequest;
  readonly response: AnyResponse;
  readonly method: string;
  readonly url: URL;
  /** Undefined when the path is malformed. */
  readonly info: RequestInfo | undefined;
  /** Set for watches and other long responses, which have no deadline and do not count as load. */
  readonly isStream: boolean;
  /** Aborts when the client goes away or the request's deadline passes. */
  readonly signal: AbortSignal;
  /** True once the connection or stream has ended. */
  readonly isClientGone: () => boolean;
  /** Texts for `Warning:` headers; kubectl prints them. */
  readonly warnings: Set<string>;
  readonly clock: Clock;
  /** Await this between the stages of a write, so that a large object does not block the event loop for the whole write. */
  readonly pace: () => Promise<void>;
  /** The memory budget of the request's body. */
  readonly body: BodyMemoryReservation;
  /** The response's Audit-Id header, which identifies the log line. */
  readonly auditId: string;
  /** The request's log fields, filled in as they become known. */
  readonly log: RequestLog;
}

/** Returns the request's connection. In HTTP/2, `request.socket` is a proxy that lacks the certificate methods. */
export function connectionOf(request: AnyRequest): PeerCertificateSource | undefined {
  const stream = 'stream' in request ? request.stream : undefined;
  return (stream === undefined ? request.socket : stream.session?.socket) as
    PeerCertificateSource | undefined; // TLS or internal
}

export function headerOf(request: AnyRequest, name: string): string | undefined {
  const value = request.headers[name];
  return Array.isArray(value) ? value.join(',') : value;
}

/** The TypeScript union of both responses has no callable `write`; their contracts are the same. */
export function writeChunk(response: AnyResponse, chunk: Uint8Array | string): boolean {
  return (response as ServerResponse).write(chunk);
}

export function sendHead(response: AnyResponse, code: number, headers: Record<string, string>): void {
  const writable = response as ServerResponse;
  writable.statusCode = code;
  for (const [name, value] of Object.entries(headers)) writable.setHeader(name, value);
}

/** Aborts a partly written response, so that the client does not take it for complete. */
export function abortResponse(response: AnyResponse): void {
  // An HTTP/2 stream that is merely destroyed looks complete to the client.
  if ('stream' in response) response.stream.close(constants.NGHTTP2_INTERNAL_ERROR);
  else response.destroy();
}

/** Sends the head at once. HTTP/2 responses have the method as well; only its type is missing. */
export function flushHead(response: AnyResponse): void {
  (response as ServerResponse).flushHeaders();
}
