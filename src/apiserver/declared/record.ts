import { namespaces } from '../../api/builtin.ts';
import { overlaps, withValueAt, type FieldPath } from '../../api/declared/field-path.ts';
import {
  findOwnWrite,
  overruledAnnotation,
  readOverruled,
  type OverruledField,
} from '../../api/declared/overruled.ts';
import type { OwnWrite, OwnWriter } from '../../api/declared/own-write.ts';
import { ownWrites } from '../../api/generated/own-writes.ts';
import { instanceSets } from '../../api/generated/resources.ts';
import { readReplicaState } from '../../api/link/replica.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import type { StoreView } from '../admission/store-view.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { digestValue } from './declarations.ts';

export type NamespaceReader = Pick<StoreView, 'get'>;

// The annotations of an object may have 256 KiB together.
const maxRecords = 200;

/** Returns the entry of `src/api/declared/writes.yaml` for a write that leaves `object` behind. */
export function findListedWrite(
  view: NamespaceReader,
  {
    writer,
    object,
    path,
  }: { readonly writer: OwnWriter; readonly object: JsonObject; readonly path: FieldPath },
): OwnWrite | undefined {
  // A command that removes a listed field with its parent is an ordinary edit.
  const isListed = (pattern: FieldPath): boolean =>
    overlaps(pattern, path) && (writer !== 'command' || path.length >= pattern.length);
  return ownWrites.find((entry) => {
    const patterns = entry.paths[asText(object['kind'])] ?? entry.paths['*'] ?? [];
    return entry.writer === writer && patterns.some(isListed) && isInForce(view, entry, object);
  });
}

/** Returns the records of a stored object that still hold. */
export function readRecords(view: NamespaceReader, stored: JsonObject): readonly OverruledField[] {
  return readOverruled(metadataOf(stored)).filter((record) => holds(view, record, stored));
}

export function holds(
  view: NamespaceReader,
  { path, live, cause }: OverruledField,
  object: JsonObject,
): boolean {
  return live === digestValue(valueAt(object, path)) && isInForce(view, findOwnWrite(cause), object);
}

export function withRecords(object: JsonObject, records: readonly OverruledField[]): JsonObject {
  const text = records.length === 0 ? undefined : JSON.stringify(records.slice(0, maxRecords));
  const { [overruledAnnotation]: before, ...others } = metadataOf(object).annotations ?? {};
  if (text === before) return object;
  const annotations = text === undefined ? others : { ...others, [overruledAnnotation]: text };
  return withValueAt(
    object,
    ['metadata', 'annotations'],
    Object.keys(annotations).length === 0 ? undefined : annotations,
  );
}

export function isInStandby(view: NamespaceReader, object: JsonObject): boolean {
  const { namespace: name } = metadataOf(object);
  return name !== undefined && readReplicaState(view.get(namespaces, { name })).mode === 'standby';
}

function isInForce(view: NamespaceReader, entry: OwnWrite | undefined, object: JsonObject): boolean {
  switch (entry?.while) {
    case undefined:
      return true;
    case 'evacuated':
      return valueAt(object, ['spec', 'evacuated']) === true;
    case 'ownedBySet':
      return metadataOf(object).ownerReferences?.some(({ kind }) => kind === instanceSets.kind) === true;
    case 'standby':
      return isInStandby(view, object);
  }
}
