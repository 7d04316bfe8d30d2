import type { StoredEntry } from '../../../consensus/store/store.ts';
import type { Representation } from '../../http/accept.ts';
import { decodeCacheSize, type ObjectCodec } from '../../registry/object-codec.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { encodeJson } from '../../schema/encode-json.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { toMetadataWithoutManagedFields } from '../../table/partial-object-metadata.ts';
import type { TableRequest } from '../../table/table.ts';

const comma = Buffer.from(',');
const end = Buffer.from(']}\n');
const endOfRow = Buffer.from('}');
const endOfPartialObject = Buffer.from('}}');

/** Concatenates the stored bytes, so that a large list need not be decoded and encoded again. */
export function encodeListFromStoredBytes(
  entries: readonly StoredEntry[],
  metadata: JsonObject,
  { served, apiVersion, codec }: ResourceKind,
  { dropsOwners = false }: Pick<Representation, 'dropsOwners'> = {},
): Buffer {
  const pieces = [openList({ kind: served.listKind, apiVersion, metadata }, 'items')];
  for (const [index, entry] of entries.entries()) {
    if (index > 0) pieces.push(comma);
    pieces.push(...(dropsOwners ? codec.barePieces(entry) : codec.pieces(entry)));
  }
  return Buffer.concat([...pieces, end]);
}

/** Produces the same output as `TableBuilder.table`, from stored bytes like `encodeListFromStoredBytes`, because most of a row is metadata. */
export function encodeTableFromStoredBytes(
  entries: readonly StoredEntry[],
  metadata: JsonObject,
  { tabulator, codec }: ResourceKind,
  { apiVersion, includeObject, now, hidesOwners = false }: TableRequest,
): Buffer {
  const { columnDefinitions } = tabulator;
  const pieces = [openList({ kind: 'Table', apiVersion, metadata, columnDefinitions }, 'rows')];
  const partial = encodeJson({ kind: 'PartialObjectMetadata', apiVersion }).slice(0, -1);
  const decode = decoderFor(entries, codec);
  for (const [index, entry] of entries.entries()) {
    const object = decode(entry);
    const cells = encodeJson(tabulator.cells(object, now));
    const start = `${index > 0 ? ',' : ''}{"cells":${cells},"object":`;
    switch (includeObject) {
      case 'None':
        pieces.push(Buffer.from(`${start}null}`));
        break;
      case 'Object':
        pieces.push(Buffer.from(start), ...codec.pieces(entry), endOfRow);
        break;
      case 'Metadata':
        if (hidesOwners) {
          pieces.push(
            Buffer.from(`${start}${encodeJson(toMetadataWithoutManagedFields(object, apiVersion))}}`),
          );
          break;
        }
        pieces.push(Buffer.from(`${start}${partial},"metadata":`), ...codec.metadataPieces(entry));
        pieces.push(endOfPartialObject);
        break;
    }
  }
  return Buffer.concat([...pieces, end]);
}

/** A list that is larger than the decode cache bypasses it, because it would only evict its own objects and all others. */
export function decoderFor(entries: readonly StoredEntry[], codec: ObjectCodec): ObjectCodec['decode'] {
  return entries.length > decodeCacheSize ? codec.glance : codec.decode;
}

function openList(head: JsonObject, list: 'items' | 'rows'): Uint8Array {
  return Buffer.from(`${encodeJson(head).slice(0, -1)},"${list}":[`);
}
