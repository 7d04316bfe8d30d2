import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { scrypt } from '../../../base/scrypt.ts';

export type Direction = 'to-initiator' | 'to-joiner';

/** Encrypts and authenticates messages with a session's passphrase. */
export interface SessionCipher {
  close(direction: Direction, message: object): string;
  /** Returns undefined if the passphrase or the direction differs. */
  open(direction: Direction, sealed: string): Readonly<Record<string, unknown>> | undefined;
}

const cipher = 'aes-256-gcm';
const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;
// scrypt parameters: each guess costs 32 MiB and about 50 ms.
const cost = { N: 32_768, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };

/** The session's id is the salt, so that work on cracking one session does not help with another. */
export async function createSessionCipher(passphrase: string, sessionId: string): Promise<SessionCipher> {
  const secret = await derive(passphrase, `muster discovery 1 ${sessionId}`);
  const keyFor = (direction: Direction): Buffer =>
    Buffer.from(hkdfSync('sha256', secret, '', direction, keyBytes));
  return {
    close(direction, message) {
      const nonce = randomBytes(nonceBytes);
      const sealing = createCipheriv(cipher, keyFor(direction), nonce);
      const text = Buffer.concat([sealing.update(JSON.stringify(message)), sealing.final()]);
      return Buffer.concat([nonce, sealing.getAuthTag(), text]).toString('base64');
    },
    open(direction, sealed) {
      const bytes = Buffer.from(sealed, 'base64');
      if (bytes.length < nonceBytes + tagBytes) return undefined;
      const opening = createDecipheriv(cipher, keyFor(direction), bytes.subarray(0, nonceBytes));
      opening.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
      try {
        const text = Buffer.concat([opening.update(bytes.subarray(nonceBytes + tagBytes)), opening.final()]);
        return JSON.parse(text.toString()) as Readonly<Record<string, unknown>>; // authenticated, so written by `close`
      } catch {
        return undefined; // Wrong passphrase, or the message was modified in transit.
      }
    },
  };
}

function derive(passphrase: string, salt: string): Promise<Buffer> {
  return scrypt(passphrase, salt, keyBytes, cost);
}
