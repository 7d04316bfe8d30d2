import { lastAppliedAnnotation } from '../../api/declared/declaring-managers.ts';
import { asObject, isJsonObject, ownProperty, valueAt, type JsonObject } from '../../base/json-object.ts';
import { decodeJson } from '../schema/decode-json.ts';
import { encodeSorted } from './sets/encode-sorted.ts';
import { type FieldSet, emptySet, subtract } from './sets/field-set.ts';
import { compareValues } from './typed/compare-values.ts';
import { fieldSetOf } from './typed/field-set-of.ts';
import type { FieldType } from './typed/field-type.ts';

/** Only an apply with kubectl's default field manager can be a migration from client-side `kubectl apply`. */
export const migratingManager = 'kubectl';
const maxAnnotationsBytes = 262_144;

/**
 * Returns the fields that client-side apply set and that are unchanged since. When the user moves to server-side apply, a
 * conflict on these would be one with their own earlier apply.
 */
export function fieldsOfLastApplied(live: JsonObject, type: FieldType): FieldSet {
  const last = readLastApplied(live);
  if (last === undefined || last['apiVersion'] !== live['apiVersion']) return emptySet;
  const { added, changed, removed } = compareValues(last, live, type);
  return [added, changed, removed].reduce(subtract, fieldSetOf(last, type));
}

/** Keeps the annotation current, because client-side apply may be used again later. */
export function rewriteLastApplied(object: JsonObject, configuration: JsonObject): JsonObject {
  const annotations = annotationsOf(object);
  if (!Object.hasOwn(annotations, lastAppliedAnnotation)) return object;
  const { [lastAppliedAnnotation]: _last, ...others } = annotations;
  const rewritten = {
    ...annotations,
    [lastAppliedAnnotation]: `${encodeSorted(withoutOwn(configuration))}\n`,
  };
  const isTooLong = Buffer.byteLength(Object.entries(rewritten).flat().join('')) > maxAnnotationsBytes;
  const metadata = object['metadata'] as JsonObject; // an object, because the annotations were read from it
  return { ...object, metadata: { ...metadata, annotations: isTooLong ? others : rewritten } };
}

export function readLastApplied(object: JsonObject): JsonObject | undefined {
  const text = ownProperty(annotationsOf(object), lastAppliedAnnotation);
  if (typeof text !== 'string') return undefined;
  try {
    const { value } = decodeJson(text);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined; // The annotation was edited by hand, so the last applied state is unknown.
  }
}

function withoutOwn(configuration: JsonObject): JsonObject {
  const { managedFields: _managers, ...metadata } = configuration['metadata'] as JsonObject; // the configuration has already been checked
  const { [lastAppliedAnnotation]: _last, ...annotations } = annotationsOf(configuration);
  // kubectl writes `annotations` even when it is empty. Matching its text keeps its next apply a no-op.
  return { ...configuration, metadata: { ...metadata, annotations } };
}

function annotationsOf(object: JsonObject): JsonObject {
  return asObject(valueAt(object, ['metadata', 'annotations']));
}
