import { isJsonObject } from '../../base/json-object.ts';
import { mapItems, mapValues } from './map-changed.ts';

/**
 * Integers that a JavaScript number cannot hold are bigints in decoded objects. ajv knows only numbers; for checking
 * a type or a limit the nearest number will do.
 */
export function roundBigIntegers(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value);
  if (Array.isArray(value)) return mapItems(value, roundBigIntegers);
  return isJsonObject(value) ? mapValues(value, roundBigIntegers) : value;
}
