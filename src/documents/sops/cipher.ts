// How SOPS encrypts one value, and how it sums the values of a file into its MAC.
import { createCipheriv, createDecipheriv, createHash, randomBytes, type Hash } from 'node:crypto';

export interface PlainValue {
  readonly bytes: Buffer;
  /** The type that the value had in YAML, such as `str`, `int` or `bool`. */
  readonly type: string;
}

const base64 = '([A-Za-z0-9+/=]*)';
const form = String.raw`ENC\[AES256_GCM,data:${base64},iv:${base64},tag:${base64},type:([a-z]+)\]`;
const wholeForm = new RegExp(`^${form}$`);
const innerForm = new RegExp(form);
const algorithm = 'aes-256-gcm';
const ivBytes = 32;
const options = { authTagLength: 16 };

/** Also true for a damaged value, which must not be applied as if it were plain text. */
export function isCiphertext(text: string): boolean {
  return text.startsWith('ENC[AES256_GCM,');
}

export function containsCiphertext(text: string): boolean {
  return innerForm.test(text);
}

/** Returns what binds a value to its place. `path` has the keys above the value, and nothing for a list item. */
export function describePlace(path: readonly string[]): string {
  return `${path.join(':')}:`;
}

/** Returns undefined if the value is damaged, or was encrypted for another place or with another key. */
export function decryptValue(text: string, dataKey: Uint8Array, place: string): PlainValue | undefined {
  const [, data = '', iv = '', tag = '', type = ''] = wholeForm.exec(text) ?? [];
  try {
    const decipher = createDecipheriv(algorithm, dataKey, Buffer.from(iv, 'base64'), options);
    decipher.setAAD(Buffer.from(place));
    decipher.setAuthTag(Buffer.from(tag, 'base64'));
    return { bytes: Buffer.concat([decipher.update(data, 'base64'), decipher.final()]), type };
  } catch {
    return undefined; // The cipher cannot tell these causes apart.
  }
}

export function encryptValue(text: string, dataKey: Uint8Array, place: string): string {
  // SOPS cannot read an encrypted empty string.
  if (text === '') return text;
  const iv = randomBytes(ivBytes);
  const cipher = createCipheriv(algorithm, dataKey, iv, options);
  cipher.setAAD(Buffer.from(place));
  const data = Buffer.concat([cipher.update(text), cipher.final()]).toString('base64');
  const tag = cipher.getAuthTag().toString('base64');
  return `ENC[AES256_GCM,data:${data},iv:${iv.toString('base64')},tag:${tag},type:str]`;
}

/** Returns the hash that takes the values in the order of the file. */
export function startMac(isOnlyEncrypted: boolean): Hash {
  const hash = createHash('sha512');
  return isOnlyEncrypted ? hash.update(createHash('sha256').update('sops').digest()) : hash;
}

export function finishMac(hash: Hash): string {
  return hash.digest('hex').toUpperCase();
}

/** Returns what the MAC takes for an unquoted scalar, in the spellings that SOPS writes. */
export function spellForMac(text: string): string {
  if (text === 'true') return 'True';
  if (text === 'false') return 'False';
  if (!/^-?\d+(\.\d+)?e[+-]\d+$/.test(text)) return text;
  return Number(text).toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 21 });
}
