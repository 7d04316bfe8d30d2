import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { systemClock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import { memberServerName } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { openApiConnection } from '../../runtime/api-connection.ts';
import { isMemberOf } from '../pki/is-member-of.ts';

/** A host's credentials for a member, and the CAs and keys that it trusts. */
export interface MemberCredentials {
  /** PEM of the trusted CAs. */
  readonly authorities: readonly string[];
  /** SHA-256 of public keys that are trusted without a CA. */
  readonly knownKeys?: readonly string[];
  readonly certPem: string;
  readonly keyPem: string;
}

export interface PostLimits {
  readonly connectMs: number;
  readonly replyMs: number;
}

export interface MemberRequest {
  /** The member's address, as `host:port`. */
  readonly address: string;
  readonly path: string;
  /** Without it, the request is a GET. */
  readonly content?: object;
}

export interface MemberReply {
  readonly code: number;
  readonly body: Readonly<Record<string, unknown>>;
  /** The reason for a rejection. */
  readonly message: string;
  /** The clock of the member's host, to half a second. */
  readonly dateMs?: number;
  /** The leader's `host:port`, if the request needs the leader and reached another member. */
  readonly leaderAddress?: string;
}

/** The body of a follower's 307 response. */
export interface LeaderRedirectBody {
  readonly leaderAddress: string;
}

/** Like `postToMember`, but returns a connection failure as a 503 reply. For callers that retry. */
export async function tryPostToMember(...sent: Parameters<typeof postToMember>): Promise<MemberReply> {
  try {
    return await postToMember(...sent);
  } catch (error) {
    return { code: 503, body: {}, message: describeError(error) };
  }
}

/** Posts JSON to `address`. Accepts any member as the server, verified by the CA or by a known key. */
export async function postToMember(
  { address, path, content }: MemberRequest,
  credentials: MemberCredentials,
  { connectMs, replyMs }: PostLimits,
  signal?: AbortSignal,
): Promise<MemberReply> {
  const { authorities, knownKeys = [], certPem, keyPem } = credentials;
  // Skip host name verification, because the address may be one that only the caller's network uses.
  const isServer = isMemberOf({
    authorities: () => authorities,
    isKnownKey: (publicKeySha256) => knownKeys.includes(publicKeySha256),
  });
  const server = `https://${address}`;
  using connection = openApiConnection({
    server,
    serverName: memberServerName,
    caPem: '',
    certPem,
    keyPem,
    isServer,
  });
  using replying = createDeadline(systemClock, connectMs + replyMs, `waiting for ${address}`, signal);
  using connecting = createDeadline(systemClock, connectMs, `connecting to ${address}`, replying.signal);
  const headers = { 'content-type': 'application/json', accept: 'application/json' };
  try {
    const request = connection
      .begin({ method: content === undefined ? 'GET' : 'POST', path, headers }, connecting.signal)
      .once('socket', (socket) => socket.once('secureConnect', () => connecting.lift()))
      .on('error', () => undefined)
      .end(JSON.stringify(content));
    const [response] = (await once(request, 'response')) as [IncomingMessage]; // the event's argument type
    const reply = readReply(response.statusCode ?? 0, asObject(parseJson(await text(response))));
    const dateMs = Date.parse(response.headers.date ?? '') + 500;
    return Number.isNaN(dateMs) ? reply : { ...reply, dateMs };
  } catch (error) {
    connecting.signal.throwIfAborted();
    throw error;
  }
}

function readReply(code: number, body: MemberReply['body']): MemberReply {
  const { message, leaderAddress } = body;
  const reply = { code, body, message: typeof message === 'string' ? message : `it answered ${code}` };
  return code === 307 && typeof leaderAddress === 'string' ? { ...reply, leaderAddress } : reply;
}
