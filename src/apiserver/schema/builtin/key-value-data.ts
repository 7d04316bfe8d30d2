import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject, listEntries } from '../../../base/json-object.ts';

const maxBytes = 1024 * 1024;
const maxKeyBytes = 253;
const keyPattern = /^[-._a-zA-Z0-9]+$/u;
const keyRule =
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  " +
  "or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')";

/** Keys become file names when the data is mounted. The size is limited, because every member holds the data in memory. */
export function* checkDataKeys(object: JsonObject, fields: readonly string[]): Generator<StatusCause> {
  let bytes = 0;
  for (const name of fields) {
    const isText = name === 'data' && fields.length > 1;
    for (const [key, value] of listEntries(asObject(object[name]))) {
      bytes += dataBytes(value, isText);
      yield* checkKey(key, `${name}[${key}]`);
    }
  }
  if (bytes > maxBytes) yield fieldCause.tooLong('', maxBytes);
}

/** Once `immutable` is set, neither it nor the data can change. */
export function* checkImmutableData(
  object: JsonObject,
  stored: JsonObject | undefined,
  fields: readonly string[],
): Generator<StatusCause> {
  if (stored?.['immutable'] !== true) return;
  const rule = 'field is immutable when `immutable` is set';
  if (object['immutable'] !== true) yield fieldCause.forbidden('immutable', rule);
  for (const name of fields) {
    const isSame = isDeepStrictEqual(object[name] ?? {}, stored[name] ?? {});
    if (!isSame) yield fieldCause.forbidden(name, rule);
  }
}

function* checkKey(key: string, path: string): Generator<StatusCause> {
  if (key.length > maxKeyBytes) {
    yield fieldCause.invalid(path, key, `must be no more than ${maxKeyBytes} characters`);
  } else if (key === '.' || key === '..') {
    yield fieldCause.invalid(path, key, `must not be '${key}'`);
  } else if (!keyPattern.test(key)) {
    yield fieldCause.invalid(path, key, keyRule);
  }
}

function dataBytes(value: unknown, isText: boolean): number {
  if (typeof value !== 'string') return 0;
  return isText ? Buffer.byteLength(value) : Math.floor((value.length * 3) / 4);
}
