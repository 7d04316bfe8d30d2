import { hkdfSync } from 'node:crypto';
import { EncryptJWT, jwtDecrypt } from 'jose';
import type { Clock } from '../../base/clock.ts';
import type { TokenKeys } from '../authn/service-account-tokens.ts';

/** Encrypts strings so that only members can read or create them. Each has one `purpose` and an expiry time. */
export interface StringCipher {
  close(purpose: string, content: object, untilMs: number): Promise<string>;
  /** Returns undefined if the seal is invalid, expired or for another purpose. */
  open(
    purpose: string,
    seal: string,
  ): Promise<{ readonly content: unknown; readonly untilMs: number } | undefined>;
}

export function createStringCipher(keys: TokenKeys, clock: Clock): StringCipher {
  const derive = (key: Uint8Array) => new Uint8Array(hkdfSync('sha256', key, '', 'muster web seals', 32));
  return {
    close: (purpose, content, untilMs) =>
      new EncryptJWT({ content })
        .setProtectedHeader({ alg: 'dir', enc: 'A256GCM' })
        .setAudience(purpose)
        .setExpirationTime(Math.floor(untilMs / 1_000))
        .encrypt(derive(keys()[0])),
    async open(purpose, seal) {
      for (const key of keys()) {
        try {
          const { payload } = await jwtDecrypt(seal, derive(key), {
            keyManagementAlgorithms: ['dir'],
            contentEncryptionAlgorithms: ['A256GCM'],
            audience: purpose,
            currentDate: new Date(clock.now()),
          });
          return { content: payload['content'], untilMs: (payload.exp ?? 0) * 1_000 };
        } catch {
          // Try the next key, because the string may have been encrypted with another one.
        }
      }
      return undefined;
    },
  };
}
