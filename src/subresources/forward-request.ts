import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import type { User } from '../apiserver/authn/user.ts';
import { proxyUpgradedConnection } from '../base/net/proxy-upgraded-connection.ts';
import { asUpgrade } from '../apiserver/http/upgrade.ts';
import { sessionHeader, type SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { repeat } from '../base/repeat.ts';
import type { PeerDirectory } from '../consensus/membership/membership.ts';
import { unreachableError } from '../runtime/to-api-error.ts';
import type { MemberConnections } from './member-connections.ts';

export interface ForwardingContext {
  /** The connections to other members, whose identity must be allowed to impersonate users. */
  readonly connections: MemberConnections;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
  readonly isOffline: (member: string) => boolean;
}

/** The dependencies that a subresource gets from the member that serves it. */
export interface ServingDeps<More = unknown> {
  readonly memberName: string;
  readonly clock: Clock;
  /** Returns undefined until the host agent has started. */
  readonly find: () => (More & ForwardingContext) | undefined;
}

export interface ForwardDeps extends ForwardingContext {
  readonly memberName: string;
  readonly clock: Clock;
  /** The object's kind, for messages. The default is "instance". */
  readonly what?: string;
}

/** A member's port takes 16 KiB of URL and headers; only an in-process client can send much more. */
const maxUrlBytes = 16_000;
const answerDeadlineMs = 15_000;
/** How long an offline member may be silent before it is cut off. One that just returned answers before it is online. */
const offlineLookMs = 3_000;
/** Names the member that forwarded a request, so that it is never forwarded twice. */
const forwardedHeader = 'muster-forwarded-by';
/** Headers that are not forwarded: hop-by-hop headers, and those that identify the user or the web page. */
const ownHeaders =
  /^(?:authorization|connection|cookie|host|keep-alive|origin|transfer-encoding|upgrade|impersonate-.*|sec-fetch-.*)$/;
/** Body framing headers, which are set again for the request to the other member. */
const framingHeaders = new Set(['content-length', 'expect', 'te', 'trailer']);

/** Refuses the request until the host agent has started. */
export function requireStarted<More>({ memberName, clock, find }: ServingDeps<More>): ForwardDeps & More {
  const found = find();
  if (found !== undefined) return { ...found, memberName, clock };
  throw apiError('ServiceUnavailable', `member ${memberName} has just started`, { retryAfterSeconds: 1 });
}

/**
 * Forwards a request to the object's member, impersonating the user. That member authorizes the request itself, and writes
 * it to its own audit log. Both directions are streamed.
 */
export async function forwardRequest(
  asked: SubresourceRequest,
  member: string,
  { memberName, connections, peers, isOffline, clock, what = 'instance' }: ForwardDeps,
): Promise<void> {
  const { request, response, signal } = asked;
  const peer = peers.findByName(member);
  if (request.headers[forwardedHeader] !== undefined || peer === undefined) {
    const message = `the ${what} is moving between members: ${memberName} does not have it, and does not know where it is`;
    throw apiError('ServiceUnavailable', message, { retryAfterSeconds: 1 });
  }
  if ((request.url ?? '').length > maxUrlBytes) {
    const message = `the request is too long to forward (over ${maxUrlBytes} bytes): shorten it, or send it to member ${member}`;
    throw apiError('BadRequest', message);
  }
  const doing = `asking member ${member}, which has the ${what}`;
  using deadline = createDeadline(clock, answerDeadlineMs, doing, signal);
  const outgoing = connections.to(peer.address).begin(
    {
      method: request.method ?? 'GET',
      path: request.url ?? '/',
      headers: {
        ...passHeaders(request),
        ...describeUser(asked.user),
        ...(asked.session && { [sessionHeader]: asked.session.name }),
        [forwardedHeader]: memberName,
      },
    },
    deadline.signal,
  );
  const look = (): void => {
    if (isOffline(member)) outgoing.destroy(new Error(`member ${member} is offline`));
  };
  let stopLooking = repeat(clock, () => offlineLookMs, look);
  try {
    const answered = Promise.race([
      once(outgoing, 'response') as Promise<[IncomingMessage]>,
      once(outgoing, 'upgrade') as Promise<[IncomingMessage, Socket, Buffer]>,
    ]).catch((error: unknown) => {
      signal.throwIfAborted();
      throw unreachableError(
        `member ${member}, which has the ${what}, ${isOffline(member) ? 'is offline' : 'does not answer'}`,
        deadline.signal.aborted ? deadline.signal.reason : error,
      );
    });
    if (hasBody(request)) {
      // The response comes only after the whole body has arrived, which may take any time.
      deadline.lift();
      // Not `pipeline`: if the other member fails, it would destroy the client's connection, and the error response with it.
      // The headers are flushed because in a two-way exchange the other member may send first.
      request.pipe(outgoing).flushHeaders();
    } else {
      request.resume();
      outgoing.end();
    }
    const [answer, socket, head] = await answered;
    deadline.lift();
    stopLooking();
    // After a complete response, the connection may already be serving another request.
    const isWhole = (): boolean => socket === undefined && answer.complete;
    stopLooking = cutWhenSilent(socket ?? answer.socket, clock, () => !isWhole() && isOffline(member));
    const upgrade = asUpgrade(response);
    if (socket !== undefined && upgrade !== undefined) {
      // Close on abort, because the other member cannot see the user's sign-out. `destroySoon` flushes pending bytes first.
      signal.addEventListener('abort', () => socket.destroySoon(), { once: true });
      await proxyUpgradedConnection(upgrade, { answer, socket, head });
    } else await passAnswer(answer, asked);
  } finally {
    stopLooking();
    // A connection is reused only if its request and response were both complete: the next request may be another user's.
    outgoing.destroy();
  }
}

/** Destroys a silent socket once `isAbandoned`. The kernel of a hung member would keep the connection open forever. */
function cutWhenSilent(socket: Socket, clock: Clock, isAbandoned: () => boolean): () => void {
  let heardBytes = 0;
  const look = (): void => {
    if (isAbandoned() && socket.bytesRead === heardBytes) socket.destroy();
    heardBytes = socket.bytesRead;
  };
  return repeat(clock, () => offlineLookMs, look);
}

/**
 * Only file writes and transfers, which are PUTs, have a body. Any other bytes that a client sends after its request must
 * not be forwarded: without framing, the other member would read them as a new request from this member.
 */
function hasBody({ method }: IncomingMessage): boolean {
  return method === 'PUT';
}

function passHeaders(request: IncomingMessage): Record<string, string> {
  const { headers } = request;
  const passed = Object.entries(headers).flatMap(([name, value]) =>
    value === undefined || name.startsWith(':') || ownHeaders.test(name) || framingHeaders.has(name)
      ? []
      : [[name, String(value)] as const],
  );
  const { upgrade } = headers;
  return {
    ...Object.fromEntries(passed),
    ...(hasBody(request) ? { 'transfer-encoding': 'chunked' } : {}),
    ...(upgrade === undefined ? {} : { connection: 'Upgrade', upgrade }),
  };
}

/** User and group names that are safe in a header. Outer spaces or non-ASCII characters could arrive as another name. */
const travels = /^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/;

function describeUser({ name, groups }: User): Record<string, string> {
  if (!travels.test(name)) {
    const message = `user "${name}" must connect to the instance's own member, because the user name has unusual characters`;
    throw apiError('BadRequest', message);
  }
  // A comma would split one group into two. Dropping a group is safe, because it can only remove permissions.
  const kept = groups.filter((group) => travels.test(group) && !group.includes(','));
  return { 'impersonate-user': name, ...(kept.length === 0 ? {} : { 'impersonate-group': kept.join(',') }) };
}

async function passAnswer(answer: IncomingMessage, { response, signal }: SubresourceRequest): Promise<void> {
  response.statusCode = answer.statusCode ?? 502;
  for (const [name, value] of Object.entries(answer.headers)) {
    if (value !== undefined && !ownHeaders.test(name)) response.setHeader(name, value);
  }
  await pipeline(
    async function* () {
      yield* answer as AsyncIterable<Buffer>;
      if (answer.headers.trailer !== undefined) response.addTrailers(answer.trailers);
    },
    response,
    { signal },
  );
}
