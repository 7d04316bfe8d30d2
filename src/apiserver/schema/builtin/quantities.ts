import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { isJsonObject, type JsonObject, ownProperty, listEntries } from '../../../base/json-object.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';
import { nanosPerUnit, parseQuantity } from '../../../api/formats/parse-quantity.ts';
import { field } from './schema-parts.ts';

/** Returns the schema of a map from resource names to quantities, such as `cpu: 2` or `memory: 4Gi`. */
export function quantityMap(description: string): OpenApiSchema {
  const quantity = 'A quantity, such as 10, 500M or 4Gi.';
  return field.map(description, { description: quantity, 'x-kubernetes-int-or-string': true });
}

/** Clients may write quantities as numbers, but always read them as strings. */
export function withTextQuantities(holder: JsonObject, fields: readonly string[]): JsonObject {
  const changed = fields.flatMap((name) => {
    const quantities = ownProperty(holder, name);
    if (!isJsonObject(quantities)) return [];
    const texts = listEntries(quantities).map(([resource, value]) => [
      resource,
      typeof value === 'number' || typeof value === 'bigint' ? String(value) : value,
    ]);
    return [[name, Object.fromEntries(texts) as unknown]];
  });
  return changed.length === 0 ? holder : { ...holder, ...(Object.fromEntries(changed) as JsonObject) };
}

export function checkQuantity(value: unknown, path: string, isWhole: boolean): StatusCause[] {
  const nanos = parseQuantity(String(value));
  const invalid = (problem: string): StatusCause[] => [fieldCause.invalid(path, value, problem)];
  if (nanos === undefined) return invalid('must be a quantity, such as 10, 500M or 4Gi');
  if (nanos < 0n) return invalid('must be greater than or equal to 0');
  return isWhole && nanos % nanosPerUnit !== 0n ? invalid('must be an integer') : [];
}
