// restic's encryption and compression, as its design document describes them. Muster only reads them: see ADR 286.
// No MAC is checked, because all that is used has a SHA-256 that the backup's index implies.
import { createDecipheriv, hash } from 'node:crypto';
import { promisify } from 'node:util';
import { zstdDecompress, zstdDecompressSync } from 'node:zlib';
import { isJsonObject, parseJson, valueAt } from '../../../base/json-object.ts';
import { scrypt } from '../../../base/scrypt.ts';
import { mebibyte } from '../../../base/sizes.ts';
import { free, takeOver } from './large-buffers.ts';

export interface Blob {
  /** The SHA-256 of its content. */
  readonly id: string;
  readonly sizeBytes: number;
}

/** What encryption adds: an IV in front, and a MAC behind. */
export const overheadBytes = 32;
/** The limit of a blob or a file, also when it is decompressed. The tree of a very large directory is the largest. */
export const maxDecodedBytes = 256 * mebibyte;
const ivBytes = 16;
const keyBytes = 32;
const compressedMark = 2;
// restic chooses 32 MiB, and as many passes as fit into half a second.
const maxScryptBytes = 128 * mebibyte;
const maxScryptPasses = 256;
/** Below this size, handing a blob to the thread pool costs more than it saves. */
const largeBytes = 256 * 1024;
const decompress = promisify(zstdDecompress);

/** Returns the key of all other files, or undefined if this key file is damaged or has another password. */
export async function decodeKeyFile(file: Buffer, password: string): Promise<Buffer | undefined> {
  const said = parseJson(file.toString());
  if (!isJsonObject(said) || said['kdf'] !== 'scrypt' || !(Number(said['p']) <= maxScryptPasses))
    return undefined;
  const options = {
    N: Number(said['N']),
    r: Number(said['r']),
    p: Number(said['p']),
    maxmem: maxScryptBytes,
  };
  try {
    const derived = await scrypt(password, fromBase64(said['salt']), keyBytes, options);
    const keys = parseJson(decrypt(derived, fromBase64(said['data'])).toString());
    const key = isJsonObject(keys) ? fromBase64(valueAt(keys, ['encrypt'])) : undefined;
    return key?.length === keyBytes ? key : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the JSON of a snapshot or index file, or undefined if it is damaged. Its name is its SHA-256. */
export async function decodeFile(key: Buffer, name: string, file: Buffer): Promise<unknown> {
  if (file.length <= overheadBytes || hash('sha256', file, 'hex') !== name) return undefined;
  const plain = decrypt(key, file);
  const text = await (plain[0] === compressedMark
    ? decompress(plain.subarray(1), { maxOutputLength: maxDecodedBytes }).catch(() => '')
    : plain);
  return parseJson(text.toString());
}

/** Returns the blob's content, or undefined if these bytes of a pack are not that blob. */
export async function decodeBlob(
  key: Buffer,
  blob: Blob,
  stored: Buffer,
  isCompressed: boolean,
): Promise<Buffer | undefined> {
  // One byte more than the content lets zlib finish in a single step.
  const options = { maxOutputLength: blob.sizeBytes, chunkSize: Math.max(64, blob.sizeBytes + 1) };
  try {
    const plain = decrypt(key, stored);
    const inflate = blob.sizeBytes < largeBytes ? zstdDecompressSync : decompress;
    const content = isCompressed ? takeOver(await inflate(plain, options), options.chunkSize) : plain;
    if (isCompressed) free(plain);
    return isBlob(blob, content) ? content : undefined;
  } catch {
    return undefined;
  }
}

export function isBlob({ id, sizeBytes }: Blob, content: Buffer): boolean {
  return content.length === sizeBytes && hash('sha256', content, 'hex') === id;
}

function decrypt(key: Buffer, bytes: Buffer): Buffer {
  const decipher = createDecipheriv('aes-256-ctr', key, bytes.subarray(0, ivBytes));
  return decipher.update(bytes.subarray(ivBytes, ivBytes - overheadBytes));
}

function fromBase64(text: unknown): Buffer {
  return Buffer.from(typeof text === 'string' ? text : '', 'base64');
}
