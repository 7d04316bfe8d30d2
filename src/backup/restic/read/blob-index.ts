import { asObject, isJsonObject } from '../../../base/json-object.ts';
import { maxDecodedBytes, overheadBytes, type Blob } from './decode.ts';

/** One copy of a blob. */
export interface StoredBlob extends Blob {
  readonly pack: string;
  readonly offset: number;
  readonly storedBytes: number;
  readonly isCompressed: boolean;
}

const idPattern = /^[\da-f]{64}$/;
// A record has the first 64 bits of the ID, the next record of its bucket, the pack, the offset, and the two lengths. Blobs with
// the same bits only cost a failed attempt, because each is verified.
const fields = { high: 0, low: 1, next: 2, pack: 3, offset: 4, stored: 5, plain: 6 } as const;
const recordLength = 7;
const bucketCount = 2 ** 18;

/** Where each blob of a repository is. It takes 28 bytes for each, outside the JavaScript heap. */
export class BlobIndex {
  readonly #packs: string[] = [];
  readonly #buckets = new Uint32Array(bucketCount);
  /** The first record is unused, so that 0 ends a bucket. */
  #records = new Uint32Array(1_024 * recordLength);
  #end = recordLength;

  /** Adds the JSON of an index file. Returns false if that is malformed. */
  add(file: unknown): boolean {
    const packs = asObject(file)['packs'] ?? [];
    if (!isJsonObject(file) || !Array.isArray(packs)) return false;
    return packs.every((pack) => {
      const { id, blobs } = asObject(pack);
      if (!isId(id) || !Array.isArray(blobs)) return false;
      this.#packs.push(id);
      return blobs.every((blob) => this.#addBlob(blob));
    });
  }

  /** Concurrent backups and an unfinished prune leave several copies. */
  locate(id: string): readonly StoredBlob[] {
    const [high, low] = splitId(id);
    const copies: StoredBlob[] = [];
    for (let at = this.#buckets[high % bucketCount] ?? 0; at !== 0; at = this.#read(at, 'next')) {
      if (this.#read(at, 'high') !== high || this.#read(at, 'low') !== low) continue;
      const storedBytes = this.#read(at, 'stored');
      const plainBytes = this.#read(at, 'plain');
      copies.push({
        id,
        pack: this.#packs[this.#read(at, 'pack')] ?? '',
        offset: this.#read(at, 'offset'),
        storedBytes,
        isCompressed: plainBytes !== 0,
        sizeBytes: plainBytes || storedBytes - overheadBytes,
      });
    }
    return copies;
  }

  #addBlob(blob: unknown): boolean {
    const { id, offset, length, uncompressed_length: plain = 0 } = asObject(blob);
    if (!isId(id) || !isCount(offset, 2 ** 32 - 1)) return false;
    if (!isCount(length, maxDecodedBytes) || length < overheadBytes || !isCount(plain, maxDecodedBytes))
      return false;
    if (this.#end === this.#records.length) {
      const larger = new Uint32Array(2 * this.#records.length);
      larger.set(this.#records);
      this.#records = larger;
    }
    const [high, low] = splitId(id);
    const next = this.#buckets[high % bucketCount] ?? 0;
    this.#records.set([high, low, next, this.#packs.length - 1, offset, length, plain], this.#end);
    this.#buckets[high % bucketCount] = this.#end;
    this.#end += recordLength;
    return true;
  }

  #read(at: number, field: keyof typeof fields): number {
    return this.#records[at + fields[field]] ?? 0;
  }
}

export function isId(value: unknown): value is string {
  return typeof value === 'string' && idPattern.test(value);
}

function isCount(value: unknown, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max;
}

function splitId(id: string): readonly [high: number, low: number] {
  return [Number.parseInt(id.slice(0, 8), 16), Number.parseInt(id.slice(8, 16), 16)];
}
