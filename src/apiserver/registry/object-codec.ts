import type { StoredEntry } from '../../consensus/store/store.ts';
import { internManagedFields } from '../managed-fields/intern-managed-fields.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { encodeJson } from '../schema/encode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { KindSchema } from '../schema/kind-schema.ts';
import type { StoredForm } from '../schema/served-kind.ts';
import { findEndOfObject, findManagedFieldsRange } from './find-managed-fields-range.ts';

/** Converts between stored bytes and objects of one version. Decoded objects are shared and must not be modified. */
export interface ObjectCodec {
  readonly decode: (entry: StoredEntry) => JsonObject;
  /** Decodes without caching, for large reads that would evict frequently used objects. */
  readonly glance: (entry: StoredEntry) => JsonObject;
  encode(object: JsonObject): Uint8Array;
  /** Returns the object's JSON in pieces, reusing the stored bytes where possible. */
  pieces(entry: StoredEntry): readonly Uint8Array[];
  /** Like `pieces`, without `managedFields`. */
  barePieces(entry: StoredEntry): readonly Uint8Array[];
  /** Like `pieces`, for the metadata only. */
  metadataPieces(entry: StoredEntry): readonly Uint8Array[];
}

export interface CodecVersions {
  /** The version that clients see. */
  readonly apiVersion: string;
  /** The version that is stored. */
  readonly storedApiVersion: string;
  /** Set if the stored form differs from the one that clients see. */
  readonly form?: Pick<StoredForm, 'fromStored'> & Partial<StoredForm>;
}

/** The number of decoded objects that are kept per kind. */
export const decodeCacheSize = 1_024;
const quote = 0x22; // a comma is inserted before the first key of `metadata`, so that must start with a quote

export function createObjectCodec(schema: KindSchema, versions: CodecVersions): ObjectCodec {
  // Entries are immutable, so cached data stays valid until the store drops the entry.
  const known = new WeakMap<StoredEntry, Known>();
  const recent = createRecent();
  const remembered = (entry: StoredEntry): JsonObject | undefined => known.get(entry)?.decoded?.deref();
  const decodeUncached = (entry: StoredEntry, isKept: boolean): JsonObject => {
    // The schema may have changed since the object was written.
    const bare = decodeStoredJson(entry.value) as JsonObject;
    const stored = versions.form?.fromStored(bare) ?? bare;
    if (isKept) internManagedFields(stored);
    const object = schema.applyDefaults(schema.prune(stored).object);
    const isAsStored = object === bare && object['apiVersion'] === versions.apiVersion;
    const decoded = withRevision({ ...object, apiVersion: versions.apiVersion }, entry.revision);
    const metadataAt = isAsStored ? findMetadata(bare, entry.value) : undefined;
    // V8 keeps the target of a new WeakRef alive until the end of the current job, so create none for a `glance`.
    known.set(entry, { metadataAt, ...(isKept ? { decoded: new WeakRef(decoded) } : {}) });
    return decoded;
  };
  const open = (entry: StoredEntry): JsonObject =>
    recent.keep(remembered(entry) ?? decodeUncached(entry, true));
  const placesIn = (entry: StoredEntry): Known | undefined => {
    if (!known.has(entry)) open(entry);
    return known.get(entry);
  };
  return {
    decode: open,
    glance: (entry) => remembered(entry) ?? decodeUncached(entry, false),
    pieces(entry) {
      const metadataAt = placesIn(entry)?.metadataAt;
      if (metadataAt === undefined) return [Buffer.from(encodeJson(open(entry)))];
      const { value, revision } = entry;
      return [value.subarray(0, metadataAt), versionMember(revision), value.subarray(metadataAt)];
    },
    barePieces(entry) {
      const places = placesIn(entry);
      if (places?.metadataAt === undefined) return [Buffer.from(encodeJson(dropManagedFields(open(entry))))];
      const { value, revision } = entry;
      const [from, to] = (places.owners ??= findManagedFieldsRange(value, places.metadataAt));
      const head = value.subarray(0, places.metadataAt);
      const before = value.subarray(places.metadataAt, from);
      return [head, versionMember(revision), before, value.subarray(to)];
    },
    metadataPieces(entry) {
      const places = placesIn(entry);
      if (places?.metadataAt === undefined) return [Buffer.from(encodeJson(open(entry)['metadata']))];
      const { value, revision } = entry;
      places.metadataEnd ??= findEndOfObject(value, places.metadataAt);
      return [openBrace, versionMember(revision), value.subarray(places.metadataAt, places.metadataEnd)];
    },
    encode(object) {
      const { resourceVersion: _revision, ...metadata } = object['metadata'] as JsonObject;
      const complete = { ...object, apiVersion: versions.storedApiVersion, metadata };
      return Buffer.from(encodeJson(versions.form?.toStored?.(complete) ?? complete));
    },
  };
}

interface Known {
  /** Weak, because the store keeps the bytes anyway. Of thousands of objects, only those in use stay decoded. */
  readonly decoded?: WeakRef<JsonObject>;
  /** The offset of the members of `metadata` in the stored bytes. Undefined if the bytes differ from what clients see. */
  readonly metadataAt: number | undefined;
  /** The offset after the closing brace of `metadata`, computed on first use. */
  metadataEnd?: number;
  /** The range of `managedFields`, computed on first use. */
  owners?: readonly [from: number, to: number];
}

/** Holds strong references to the most recently read objects, so that they survive garbage collection. */
function createRecent(): { keep(object: JsonObject): JsonObject } {
  const objects: JsonObject[] = [];
  let next = 0;
  return {
    keep(object) {
      objects[next] = object;
      next = (next + 1) % decodeCacheSize;
      return object;
    },
  };
}

const openBrace = Buffer.from('{');

function versionMember(revision: number): Uint8Array {
  return Buffer.from(`"resourceVersion":"${revision}",`);
}

function findMetadata(object: JsonObject, bytes: Uint8Array): number | undefined {
  let before = '{';
  for (const [key, value] of Object.entries(object)) {
    if (key === 'metadata') break;
    // Give up unless only strings, normally kind and apiVersion, precede metadata. Measuring other values would cost more than
    // the offset saves.
    if (typeof value !== 'string') return undefined;
    before += `${JSON.stringify(key)}:${JSON.stringify(value)},`;
  }
  const start = Buffer.from(`${before}"metadata":{`);
  const isThere = start.equals(bytes.subarray(0, start.length));
  return isThere && bytes[start.length] === quote ? start.length : undefined;
}

/** The revision of the last write is the resourceVersion; it is never part of the stored value. */
export function withRevision(object: JsonObject, revision: number): JsonObject {
  const metadata = { ...(object['metadata'] as JsonObject), resourceVersion: String(revision) };
  return { ...object, metadata };
}

export function dropManagedFields(object: JsonObject): JsonObject {
  const { managedFields: _owners, ...metadata } = object['metadata'] as JsonObject;
  return { ...object, metadata };
}
