import type { Chunks } from './backup-store.ts';

/** An age identity, so that `age --decrypt` can read a backup without Muster. */
export interface BackupKey {
  /** The line AGE-SECRET-KEY-1…, which is also the password of the restic repository. */
  readonly identity: string;
  encrypt(chunks: Chunks): Promise<Chunks>;
  decrypt(chunks: Chunks): Promise<Chunks>;
}

const load = () => import('age-encryption');

/** Returns a new key in the format of `age-keygen`. */
export async function createKeyText(): Promise<string> {
  return `${await (await load()).generateX25519Identity()}\n`;
}

/** Returns each key of a file, and throws if it has none. */
export function parseKeys(text: string, what: string): Promise<readonly BackupKey[]> {
  return Promise.all(
    (text.match(/(?<=^[ \t]*)AGE-SECRET-KEY-\S+/gm) ?? ['']).map((line) => parseKey(line, what)),
  );
}

/** Returns the first key. `what` completes "… holds no key". */
export async function parseKey(text: string, what: string): Promise<BackupKey> {
  const { Decrypter, Encrypter, identityToRecipient } = await load();
  const identity = /(?<=^[ \t]*)AGE-SECRET-KEY-\S+/m.exec(text)?.[0] ?? '';
  // The cause is dropped, because the library's error quotes the text that it cannot parse.
  const recipient = await identityToRecipient(identity).catch(() => {
    throw new Error(
      `${what} contains no key: expected a line AGE-SECRET-KEY-1…, as age-keygen writes it, in UTF-8`,
    );
  });
  return {
    identity,
    encrypt(chunks) {
      const encrypter = new Encrypter();
      encrypter.addRecipient(recipient);
      return encrypter.encrypt(ReadableStream.from(chunks));
    },
    decrypt(chunks) {
      const decrypter = new Decrypter();
      decrypter.addIdentity(identity);
      return decrypter.decrypt(ReadableStream.from(chunks));
    },
  };
}

export class WrongKeyError extends Error {}
