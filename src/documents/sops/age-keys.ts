import { UsageError } from '../../base/usage-error.ts';

/** The age identities that may decrypt a file, by their recipients. */
export type AgeIdentities = ReadonlyMap<string, string>;

/** The data key of a file, as SOPS stores it for one recipient. */
export interface AgeEnvelope {
  readonly recipient: string;
  readonly enc: string;
}

export const maxIdentities = 20;

const load = () => import('age-encryption');

/**
 * Reads key files, as `age-keygen` writes them, by their names. Throws a `UsageError` that never quotes them, unlike the
 * library's errors.
 */
export async function parseAgeIdentities(files: Readonly<Record<string, string>>): Promise<AgeIdentities> {
  const { identityToRecipient } = await load();
  const identities = new Map<string, string>();
  for (const [name, text] of Object.entries(files)) {
    const lines = new Set(text.split('\n').map((line) => line.trim()));
    const keys = [...lines].filter((line) => line !== '' && !line.startsWith('#'));
    const refusal = new UsageError(
      `${name} is not an age key file: expected lines AGE-SECRET-KEY-1…, as age-keygen writes them`,
    );
    if (keys.length === 0) throw refusal;
    for (const key of keys) {
      identities.set(await identityToRecipient(key).catch(() => Promise.reject(refusal)), key);
      if (identities.size > maxIdentities)
        throw new UsageError(`${name} exceeds the limit of ${maxIdentities} age keys in all`);
    }
  }
  return identities;
}

/** Returns undefined if the envelope is damaged, or not for this identity. */
export async function openEnvelope({ enc }: AgeEnvelope, identity: string): Promise<Uint8Array | undefined> {
  const { Decrypter, armor } = await load();
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  try {
    return await decrypter.decrypt(armor.decode(enc));
  } catch {
    return undefined; // The caller names the recipient, which is all that a user can act on.
  }
}

/** Throws a `UsageError` if the recipient is not an age public key. */
export async function sealEnvelope(dataKey: Uint8Array, recipient: string): Promise<AgeEnvelope> {
  const { Encrypter, armor } = await load();
  const encrypter = new Encrypter();
  try {
    encrypter.addRecipient(recipient);
  } catch {
    // The text is not quoted, because a secret key is a likely mistake.
    throw new UsageError('a recipient must be an age public key, age1…, as "age-keygen -y" prints it');
  }
  return { recipient, enc: armor.encode(await encrypter.encrypt(dataKey)) };
}
