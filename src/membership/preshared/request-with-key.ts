import type { SecureContext, TLSSocket } from 'node:tls';
import { memberServerName } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { requestLinkedMember } from '../links/request-linked-member.ts';
import {
  keyPath,
  proveMessage,
  readChannelBinding,
  stretchKey,
  verifyMessage,
  type KeyMessage,
  type KeyPurpose,
} from './key-proof.ts';

export interface KeyRequest {
  readonly address: string;
  readonly key: string;
  readonly purpose: KeyPurpose;
  readonly content: object;
  /** Has the key pair that the other side will pin. */
  readonly context: SecureContext | undefined;
}

export type KeyResponse =
  /** The server has proven the key. */
  | { readonly kind: 'accepted'; readonly content: KeyMessage }
  /**
   * `refused`: the server has proven the key, and gives a reason. `unknown`: it does not know the key, or is not ready for
   * it. `unreachable`: there was no usable response.
   */
  | { readonly kind: 'refused' | 'unknown' | 'unreachable'; readonly message: string };

const maxRefusalChars = 400;
const unbound: Buffer = Buffer.alloc(0);

/** Proves the key to the server at an address, and checks the server's proof. Throws only if `signal` is aborted. */
export async function requestWithKey(
  { address, key, purpose, content, context }: KeyRequest,
  clock: Clock,
  signal: AbortSignal,
): Promise<KeyResponse> {
  const channel = { secret: await stretchKey(key), purpose, binding: unbound };
  const prove = (socket: TLSSocket): object => {
    channel.binding = readChannelBinding(socket);
    return proveMessage({ ...channel, direction: 'request' }, content);
  };
  // The server's certificate proves nothing yet. Its proof authenticates the connection instead.
  const trust = { serverName: memberServerName, isPeer: () => true, context, isLocal: purpose === 'join' };
  const question = { address, path: `${keyPath}/${purpose}`, buildContent: prove };
  const reply = await requestLinkedMember(question, trust, clock, signal);
  if (reply.kind !== 'answered') {
    const isAlive = reply.kind === 'refused' || reply.isBusy === true;
    return { kind: isAlive ? 'unknown' : 'unreachable', message: reply.message };
  }
  const answer = verifyMessage({ ...channel, direction: 'response' }, reply.body);
  if (answer === undefined)
    return { kind: 'unknown', message: 'the server did not prove that it has the key' };
  const { refusal } = answer;
  return typeof refusal === 'string'
    ? { kind: 'refused', message: sanitizeAndTruncateLine(refusal, maxRefusalChars) }
    : { kind: 'accepted', content: answer };
}
