import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { readPeerKeySha256 } from '../../apiserver/authn/links.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { readText } from '../../runtime/request.ts';
import { dialMember, UntrustedPeerError, type LinkTrust } from './dial-link.ts';

export interface LinkedMemberRequest {
  readonly address: string;
  readonly path: string;
  /** The body to POST, if any. */
  readonly content?: object;
  /** Instead of `content`, for a body that depends on the connection. */
  readonly buildContent?: (socket: TLSSocket) => object;
}

export type LinkedMemberResponse =
  /** The body comes from another cluster, and has not been validated. */
  | { readonly kind: 'answered'; readonly body: Readonly<Record<string, unknown>>; readonly key: string }
  /**
   * `stranger`: the server's key does not match. `refused`: the right server rejected the request. `silent`: there was no
   * usable response, although `isBusy` shows that the server is alive.
   */
  | { readonly kind: 'refused' | 'silent' | 'stranger'; readonly message: string; readonly isBusy?: boolean };

const answerMs = 8_000;
const maxBytes = 64 * 1_024;
const maxOutputChars = 200;

/** Sends one request to a member of another cluster, with bounded time and memory. Throws only if `signal` is aborted. */
export async function requestLinkedMember(
  question: LinkedMemberRequest,
  trust: LinkTrust,
  clock: Clock,
  signal: AbortSignal,
): Promise<LinkedMemberResponse> {
  using deadline = createDeadline(clock, answerMs, 'waiting for the response', signal);
  try {
    return await exchange(question, trust, clock, deadline.signal);
  } catch (error) {
    signal.throwIfAborted();
    const message = sanitizeAndTruncateLine(
      describeError(deadline.signal.aborted ? deadline.signal.reason : error),
      maxOutputChars,
    );
    return { kind: error instanceof UntrustedPeerError ? 'stranger' : 'silent', message };
  }
}

async function exchange(
  { address, path, content: given, buildContent }: LinkedMemberRequest,
  trust: LinkTrust,
  clock: Clock,
  signal: AbortSignal,
): Promise<LinkedMemberResponse> {
  const socket = await dialMember(address, trust, clock, signal);
  try {
    const key = readPeerKeySha256(socket) ?? '';
    const content = buildContent?.(socket) ?? given;
    const method = content === undefined ? 'GET' : 'POST';
    const headers = { host: address, 'content-type': 'application/json', 'user-agent': 'muster' };
    const asked = request({ createConnection: () => socket, method, path, headers, signal });
    asked.on('error', () => undefined).end(content && JSON.stringify(content)); // errors surface below
    const [response] = (await once(asked, 'response', { signal })) as [IncomingMessage]; // the event's argument type
    const { statusCode: code = 0 } = response;
    const said: unknown = JSON.parse(await readText(response, maxBytes));
    const body = isJsonObject(said) ? said : {};
    if (code === 200) return { kind: 'answered', body, key };
    const message =
      typeof body['message'] === 'string'
        ? sanitizeAndTruncateLine(body['message'], maxOutputChars)
        : `it answers ${code}`;
    return { kind: [400, 401, 403].includes(code) ? 'refused' : 'silent', message, isBusy: code === 429 };
  } finally {
    socket.destroy();
  }
}
