import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import type { User } from '../apiserver/authn/user.ts';
import { joinConnections } from '../base/net/join-connections.ts';
import { asUpgrade } from '../apiserver/http/upgrade.ts';
import { sessionHeader, type SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { repeat } from '../base/repeat.ts';
import type { PeerDirectory } from '../consensus/membership/membership.ts';
import { unreachable } from '../runtime/to-api-error.ts';
import type { MemberConnections } from './member-connections.ts';

export interface Surroundings {
  /** The connections to other members, whose identity must be allowed to impersonate users. */
  readonly connections: MemberConnections;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
  readonly isOffline: (member: string) => boolean;
}

/** What a subresource knows of the member that serves it. */
export interface ServingDeps<More = unknown> {
  readonly memberName: string;
  readonly clock: Clock;
  /** Returns undefined until the host agent has started. */
  readonly find: () => (More & Surroundings) | undefined;
}

export interface ForwardDeps extends Surroundings {
  readonly memberName: string;
  readonly clock: Clock;
  /** The object's kind, for messages. The default is "instance". */
  readonly what?: string;
}

/** A member's port takes 16 KiB of URL and headers; only an in-process client can send much more. */
const maxUrlBytes = 16_000;
const answerDeadlineMs = 15_000;
/** A member that has just come back answers before it is called online again. */
const offlineLookMs = 3_000;
/** Names who has passed a request on: it is not passed on twice. */
const forwardedHeader = 'muster-forwarded-by';
/** Those of one connection alone, and those that say who asks, and from which page. */
const ownHeaders =
  /^(?:authorization|connection|cookie|host|keep-alive|origin|transfer-encoding|upgrade|impersonate-.*|sec-fetch-.*)$/;
/** How long a body is, and what comes with it, is said again on the way to the other member. */
const framingHeaders = new Set(['content-length', 'expect', 'te', 'trailer']);

/** Refuses the request until the host agent has started. */
export function requireStarted<More>({ memberName, clock, find }: ServingDeps<More>): ForwardDeps & More {
  const found = find();
  if (found !== undefined) return { ...found, memberName, clock };
  throw apiError('ServiceUnavailable', `member ${memberName} has just started`, { retryAfterSeconds: 1 });
}

/**
 * Hands a request on to the member that an instance is on, in the name of who asked: that member checks their rights
 * itself, and writes them into its own log. Bytes pass as they come, in both directions.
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
      throw unreachable(
        `member ${member}, which has the ${what}, ${isOffline(member) ? 'is offline' : 'does not answer'}`,
        deadline.signal.aborted ? deadline.signal.reason : error,
      );
    });
    if (hasBody(request)) {
      // The answer comes when all of it is there, however long that takes.
      deadline.lift();
      // Not a pipeline: where the other member fails, it would take the connection of the client along, and the answer.
      // In a conversation the other member may be the first to speak.
      request.pipe(outgoing).flushHeaders();
    } else {
      request.resume();
      outgoing.end();
    }
    const [answer, socket, head] = await answered;
    deadline.lift();
    stopLooking();
    // The connection of an answer that has all come may be somebody else's by now.
    const isWhole = (): boolean => socket === undefined && answer.complete;
    stopLooking = cutWhenSilent(socket ?? answer.socket, clock, () => !isWhole() && isOffline(member));
    const upgrade = asUpgrade(response);
    if (socket !== undefined && upgrade !== undefined) {
      // The other member sees a right end, but not a login. What the client has sent last still has to arrive there.
      signal.addEventListener('abort', () => socket.destroySoon(), { once: true });
      await joinConnections(upgrade, { answer, socket, head });
    } else await passAnswer(answer, asked);
  } finally {
    stopLooking();
    // Only a connection whose request and answer were both whole serves the next one, who may be somebody else.
    outgoing.destroy();
  }
}

/** The kernel of a member that stands still keeps its connections open for ever. */
function cutWhenSilent(socket: Socket, clock: Clock, isGivenUp: () => boolean): () => void {
  let heardBytes = 0;
  const look = (): void => {
    if (isGivenUp() && socket.bytesRead === heardBytes) socket.destroy();
    heardBytes = socket.bytesRead;
  };
  return repeat(clock, () => offlineLookMs, look);
}

/**
 * Of what is asked for here, only a file that is written and a transfer have a body. Whatever else a client sends behind a request must not
 * reach the other member: without a frame around it, it would be read there as a request of this member's own.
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

/** Spaces at the ends are lost on the way, and other characters are read otherwise: it would be somebody else. */
const travels = /^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/;

function describeUser({ name, groups }: User): Record<string, string> {
  if (!travels.test(name)) {
    const message = `user "${name}" must connect to the instance's own member, because the user name has unusual characters`;
    throw apiError('BadRequest', message);
  }
  // A comma would make two groups of one. Who is in fewer groups has fewer rights, never more.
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
