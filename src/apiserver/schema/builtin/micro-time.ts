import { type JsonObject, isJsonObject } from '../../../base/json-object.ts';

const wholeTime = /^(.+:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/u;

/** Normalizes the times of Events and Leases to six fractional digits, whatever the client wrote. */
export function withMicroTimes(object: JsonObject, keys: readonly string[]): JsonObject {
  const changed = keys.flatMap((key) => {
    const value = object[key];
    const text = typeof value === 'string' ? toMicroTime(value) : value;
    return text === value ? [] : [[key, text] as const];
  });
  return changed.length === 0 ? object : { ...object, ...Object.fromEntries(changed) };
}

/** Like `withMicroTimes`, for a nested object. */
export function withMicroTimesIn(object: JsonObject, field: string, keys: readonly string[]): JsonObject {
  const inner = object[field];
  return isJsonObject(inner) ? { ...object, [field]: withMicroTimes(inner, keys) } : object;
}

function toMicroTime(text: string): string {
  const [, time, fraction = '', zone] = wholeTime.exec(text) ?? [];
  if (time === undefined || zone === undefined || Number.isNaN(Date.parse(text))) return text;
  const utc = zone === 'Z' ? time : new Date(Date.parse(`${time}${zone}`)).toISOString().slice(0, 19);
  return `${utc}.${fraction.slice(0, 6).padEnd(6, '0')}Z`;
}
