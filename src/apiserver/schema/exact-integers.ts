import { isJsonObject } from '../../base/json-object.ts';
import { mapItems, mapValues } from './map-changed.ts';

/**
 * Decoded objects hold large integers as bigints, but ajv supports only numbers. The nearest number is enough to check a
 * type or a limit.
 */
export function roundBigIntegers(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value);
  if (Array.isArray(value)) return mapItems(value, roundBigIntegers);
  return isJsonObject(value) ? mapValues(value, roundBigIntegers) : value;
}
