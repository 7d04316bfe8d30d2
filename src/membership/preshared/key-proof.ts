// How two parties prove a pre-shared key to each other (ADR 274). Joins and links differ only in their messages.
import { createHmac } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { isSameSecret } from '../../base/is-same-secret.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import { scrypt } from '../../base/scrypt.ts';

export const keyPath = '/muster/v1/pre-shared-key';

export type KeyPurpose = 'join' | 'link';
export type KeyMessage = Readonly<Record<string, unknown>>;

/** The body of a request or a response. The message is JSON text, so that the proof covers its exact bytes. */
export interface ProvenMessage {
  readonly message: string;
  readonly proof: string;
}

/** What a proof is valid for. It is useless on any other connection, and in the other direction. */
export interface ProofContext {
  /** From `stretchKey`. */
  readonly secret: Buffer;
  /** From `readChannelBinding`. */
  readonly binding: Buffer;
  readonly purpose: KeyPurpose;
  readonly direction: 'request' | 'response';
}

const secretBytes = 32;
const maxCached = 1_000;
const stretched = new Map<string, Promise<Buffer>>();

/** Makes each guess expensive for an impostor that has received a proof. Cached, so that requests cost a member little. */
export function stretchKey(key: string): Promise<Buffer> {
  if (stretched.size > maxCached) stretched.clear();
  const secret =
    stretched.get(key) ?? scrypt(key, 'muster pre-shared key 1', secretBytes, { N: 16_384, r: 8, p: 1 });
  stretched.set(key, secret);
  return secret;
}

/** Returns a value that only the two ends of this TLS connection share (RFC 9266). */
export function readChannelBinding(socket: Pick<TLSSocket, 'exportKeyingMaterial'>): Buffer {
  return socket.exportKeyingMaterial(secretBytes, 'EXPORTER-Channel-Binding', Buffer.alloc(0));
}

export function proveMessage(context: ProofContext, content: object): ProvenMessage {
  const message = JSON.stringify(content);
  return { message, proof: computeProof(context, message) };
}

/** Returns the message if its sender has the key, and otherwise undefined. */
export function verifyMessage(context: ProofContext, body: unknown): KeyMessage | undefined {
  const { message, proof } = asObject(body);
  if (typeof message !== 'string' || typeof proof !== 'string') return undefined;
  return isSameSecret(proof, computeProof(context, message)) ? asObject(parseJson(message)) : undefined;
}

function computeProof({ secret, binding, purpose, direction }: ProofContext, message: string): string {
  return createHmac('sha256', secret)
    .update(`${purpose} ${direction} ${binding.toString('hex')} ${message}`)
    .digest('hex');
}
