import { randomInt, randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { apiError, type StatusCause } from '../../api/api-error.ts';
import { advanceConditions } from '../../api/condition-generations.ts';
import { hwaddrsAnnotation } from '../../api/instance/kept-hwaddrs.ts';
import { type Condition, musterGroup, type ObjectMeta } from '../../api/meta.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import { isJsonObject, omitUndefined, type JsonObject } from '../../base/json-object.ts';
import type { PruneResult } from '../schema/kind-schema.ts';
import { warnAboutFinalizers } from '../schema/object-meta.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { enforceFieldCountLimit } from './limit-fields.ts';
import { metadataOf, withMetadata, withoutEmptyLists } from './metadata-of.ts';
import type { ResourceKind } from './resource-kind.ts';
import type { NamespacedName } from './storage-key.ts';
import { encodeJson } from '../schema/encode-json.ts';

/** Metadata that only the server writes; what a client sends for it is dropped. */
const serverFields = [
  'uid',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'managedFields',
] as const;
const droppedFields = new Set([...serverFields, 'resourceVersion', 'selfLink']);

/** A new object with everything that the server adds, not yet validated. */
export function prepareCreate(
  kind: ResourceKind,
  input: JsonObject,
  place: NamespacedName,
  nowMs: number,
): PruneResult {
  const { served, schema } = kind;
  const { object: pruned, unknownFields } = schema.prune(input);
  const defaulted = schema.applyDefaults(pruned);
  const { status: _status, ...withoutStatus } = defaulted;
  const metadata: ObjectMeta = {
    ...clientMeta(metadataOf(defaulted)),
    name: place.name,
    ...(place.namespace === undefined ? {} : { namespace: place.namespace }),
    uid: randomUUID(),
    ...(served.hasGeneration ? { generation: 1 } : {}),
    creationTimestamp: formatTimestamp(nowMs),
  };
  const owned = withMetadata(served.statusSubresource ? withoutStatus : defaulted, metadata);
  const object = served.prepare?.(owned, undefined) ?? owned;
  return { object: orderKeys(kind, object), unknownFields };
}

/** The one top-level field that each subresource can change. */
const fieldsOfSubresources: Readonly<Record<string, string>> = { finalize: 'spec', status: 'status' };

/** The object as it would replace `stored`, not yet validated. `subresource` limits what may change. */
export function prepareUpdate(
  kind: ResourceKind,
  input: JsonObject,
  stored: JsonObject,
  subresource: string | undefined,
): PruneResult {
  const { served, schema } = kind;
  const { object: pruned, unknownFields } = schema.prune(input);
  const defaulted = schema.applyDefaults(pruned);
  const only = fieldsOfSubresources[subresource ?? ''];
  if (only !== undefined) {
    const { [only]: _before, ...rest } = stored;
    const object = defaulted[only] === undefined ? rest : { ...rest, [only]: defaulted[only] };
    return { object: orderKeys(kind, object), unknownFields };
  }
  const kept = served.statusSubresource ? withStatusOf(defaulted, stored) : defaulted;
  const given = keepEmptyAnnotations(clientMeta(metadataOf(kept)), metadataOf(stored));
  const metadata = { ...given, ...serverMeta(metadataOf(stored)) };
  const prepared = withMetadata(kept, metadata);
  const object = orderKeys(kind, served.prepare?.(prepared, stored) ?? prepared);
  return { object: withNextGeneration(served, object, stored), unknownFields };
}

/** No annotations and an empty map of them are the same. `kubectl diff` sends the latter, and must see no change. */
function keepEmptyAnnotations(metadata: ObjectMeta, { annotations: stored }: ObjectMeta): ObjectMeta {
  const { annotations, ...rest } = metadata;
  if (![annotations, stored].every((one) => one === undefined || isDeepStrictEqual(one, {}))) return metadata;
  return stored === undefined ? rest : { ...rest, annotations: stored };
}

function withStatusOf(object: JsonObject, stored: JsonObject): JsonObject {
  const { status: _status, ...rest } = object;
  return stored['status'] === undefined ? rest : { ...rest, status: stored['status'] };
}

function withNextGeneration(served: ServedKind, object: JsonObject, stored: JsonObject): JsonObject {
  const metadata = metadataOf(object);
  if (!served.hasGeneration) return object;
  const before = metadataOf(stored).generation ?? 1;
  if (isDeepStrictEqual(content(served, object), content(served, stored)))
    return withMetadata(object, { ...metadata, generation: before });
  const generation = before + 1;
  return withAdvancedConditions(served, withMetadata(object, { ...metadata, generation }), generation);
}

/** Only for Muster's kinds: a third-party controller might never set `Ready` back. */
function withAdvancedConditions({ group }: ServedKind, object: JsonObject, generation: number): JsonObject {
  const status = object['status'] as { conditions?: readonly Condition[] } | undefined; // the stored status, which was validated when written
  if (group !== musterGroup || status?.conditions === undefined) return object;
  return { ...object, status: { ...status, conditions: advanceConditions(status.conditions, generation) } };
}

/** Returns the parts whose change increments the generation: everything except metadata, and except a status subresource. */
function content(served: ServedKind, object: JsonObject): JsonObject {
  const { metadata: _metadata, apiVersion: _apiVersion, status, ...rest } = object;
  // The MAC address annotation counts as spec: it changes the devices, which controllers check only once per generation.
  const hwaddrs =
    served.group === musterGroup ? metadataOf(object).annotations?.[hwaddrsAnnotation] : undefined;
  return served.statusSubresource ? { ...rest, metadata: { hwaddrs } } : { ...rest, status };
}

function clientMeta(metadata: ObjectMeta): ObjectMeta {
  const kept = Object.entries(metadata).filter(([field]) => !droppedFields.has(field));
  return withoutEmptyLists(Object.fromEntries(kept) as ObjectMeta); // only optional fields were dropped
}

function serverMeta(metadata: ObjectMeta): Partial<ObjectMeta> {
  return omitUndefined(Object.fromEntries(serverFields.map((field) => [field, metadata[field]])));
}

function orderKeys({ apiVersion, served }: ResourceKind, object: JsonObject): JsonObject {
  const { apiVersion: _apiVersion, kind: _kind, metadata, ...rest } = object;
  return { apiVersion, kind: served.kind, metadata, ...rest };
}

/** Throws a 422 that lists every problem. Adds any warnings to `warnings`. */
export function validateObject(
  kind: ResourceKind,
  object: JsonObject,
  stored: JsonObject | undefined,
  warnings: Set<string>,
): void {
  // Check again, because a series of patches may have made the object large.
  enforceFieldCountLimit(kind, object);
  const causes: readonly StatusCause[] = kind.schema.validate(object, stored);
  if (causes.length > 0) throw invalidObject(kind.served, metadataOf(object).name, causes);
  for (const text of warnAboutFinalizers(object['metadata'] as JsonObject)) warnings.add(text);
  if (kind.served.deprecationWarning !== undefined) warnings.add(kind.served.deprecationWarning);
}

/** Validates the few fields that are read before schema validation. */
export function validateBeforeSchema(kind: ResourceKind, object: JsonObject): JsonObject {
  const { served, apiVersion } = kind;
  const complete = served.builtIn ? { apiVersion, kind: served.kind, ...object } : object;
  if (complete['kind'] === undefined || complete['kind'] === '') {
    const problem = `Object 'Kind' is missing in '${encodeJson(object).slice(0, 200)}'`;
    const message = `the object provided is unrecognized (must be of type ${served.kind}): ${problem}`;
    throw apiError('BadRequest', message);
  }
  if (complete['apiVersion'] !== apiVersion) {
    const given = typeof complete['apiVersion'] === 'string' ? complete['apiVersion'] : '';
    const message = `the API version in the data (${given}) does not match the expected API version (${apiVersion})`;
    throw apiError('BadRequest', message);
  }
  const metadata = checkMetadataShape(kind, complete['metadata'] ?? {});
  if (complete['kind'] !== served.kind) {
    const name = typeof metadata['name'] === 'string' ? metadata['name'] : '';
    const cause = fieldCause.invalid('kind', complete['kind'], `must be ${served.kind}`);
    throw invalidObject(served, name, [cause]);
  }
  const checked = { ...complete, metadata };
  enforceFieldCountLimit(kind, checked);
  return checked;
}

const textFields = ['name', 'generateName', 'namespace', 'uid', 'resourceVersion'];

function checkMetadataShape({ served }: ResourceKind, metadata: unknown): JsonObject {
  const unusable = (problem: string): Error =>
    apiError(
      'BadRequest',
      `${served.kind} in version "${served.version}" cannot be handled as a ${served.kind}: ${problem}`,
    );
  if (!isJsonObject(metadata)) throw unusable('metadata must be an object');
  for (const field of textFields) {
    const value = metadata[field];
    if (value !== undefined && value !== null && typeof value !== 'string') {
      throw unusable(`metadata.${field} must be a string`);
    }
  }
  return Object.fromEntries(Object.entries(metadata).filter(([, value]) => value !== null));
}

const nameLetters = 'bcdfghjklmnpqrstvwxz2456789'; // no vowels, so that a generated name cannot spell a word
const maxPrefixLength = 58;

export function generateName(prefix: string): string {
  const letters = Array.from({ length: 5 }, () => nameLetters.charAt(randomInt(nameLetters.length)));
  return prefix.slice(0, maxPrefixLength) + letters.join('');
}
