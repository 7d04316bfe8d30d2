import { builtInKinds } from '../apiserver/schema/builtin/built-in-kinds.ts';
import { objectMetaSchema } from '../apiserver/schema/builtin/object-meta-schema.ts';
import { asObject, isJsonObject } from '../base/json-object.ts';
import type { Schema } from '../documents/to-json.ts';
import { formatKind, listKindsOfCrd, type KindDefinition } from './kinds.ts';
import type { ObjectRef } from './object-ref.ts';

/** Returns the schema of a whole object. That of an unknown kind describes only the metadata. */
export type FindSchema = (ref: Pick<ObjectRef, 'apiVersion' | 'kind'>) => Schema;

const text: Schema = { type: 'string' };

/** Of two definitions of one kind, the later one wins. */
export function createSchemaFinder(definitions: readonly KindDefinition[]): FindSchema {
  const declared = new Map<string, unknown>(definitions.flatMap(listSchemas));
  for (const { group, version, kind, schema } of builtInKinds)
    declared.set(formatKind({ apiVersion: group === '' ? version : `${group}/${version}`, kind }), schema);
  const found = new Map<string, Schema>();
  return (ref) => {
    const key = formatKind(ref);
    const schema = found.get(key) ?? asResource(toSchema(declared.get(key)));
    found.set(key, schema);
    return schema;
  };
}

function listSchemas(definition: KindDefinition): readonly (readonly [string, unknown])[] {
  const versions = isJsonObject(definition.spec) ? definition.spec['versions'] : undefined;
  const entries = (Array.isArray(versions) ? versions : []).filter(isJsonObject);
  const byName = new Map(entries.map(({ name, schema }) => [name, asObject(schema)['openAPIV3Schema']]));
  return listKindsOfCrd(definition).map((kind) => [
    formatKind(kind),
    byName.get(kind.apiVersion.split('/')[1]),
  ]);
}

/** A definition that comes with the same commit is not validated yet, so it may hold anything. */
function toSchema(value: unknown): Schema {
  const { type, nullable, properties, additionalProperties: others, items, ...more } = asObject(value);
  const fields = Object.entries(asObject(properties)).map(
    ([name, child]) => [name, toSchema(child)] as const,
  );
  const schema: Schema = {
    ...(typeof type === 'string' && { type }),
    nullable: nullable === true,
    properties: Object.fromEntries(fields),
    additionalProperties: isJsonObject(others) ? toSchema(others) : others === true,
    ...(isJsonObject(items) && { items: toSchema(items) }),
    'x-kubernetes-int-or-string': more['x-kubernetes-int-or-string'] === true,
    'x-kubernetes-preserve-unknown-fields': more['x-kubernetes-preserve-unknown-fields'] === true,
  };
  return more['x-kubernetes-embedded-resource'] === true ? asResource(schema) : schema;
}

function asResource(schema: Schema): Schema {
  const properties = { ...schema.properties, apiVersion: text, kind: text, metadata: objectMetaSchema };
  return { ...schema, properties };
}
