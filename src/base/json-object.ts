/** A decoded JSON object. Read unknown keys with `Object.hasOwn` first: `constructor` is a legal map key. */
export type JsonObject = Record<string, unknown>;

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns undefined for invalid JSON. The parser's error is dropped, because it would quote the text, and so perhaps a secret. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The own property, never an inherited one such as `toString`. */
export function ownProperty(object: JsonObject, key: string): unknown {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

/** Like `Object.entries`, which takes several times as long for an object with thousands of keys. */
export function listEntries(object: JsonObject): [string, unknown][] {
  return Object.keys(object).map((key) => [key, object[key]]);
}

/** Like `Object.values`, for a list too. See `listEntries`. */
export function listValues(container: object): readonly unknown[] {
  return isJsonObject(container)
    ? Object.keys(container).map((key) => container[key])
    : Object.values(container);
}

/** Returns the object without its undefined properties. */
export function omitUndefined(object: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));
}

/** Returns the value at a path of keys and indexes, or undefined if there is none. */
export function valueAt(root: unknown, place: readonly string[]): unknown {
  let value = root;
  for (const key of place) {
    if (Array.isArray(value)) value = value[Number(key)];
    else if (isJsonObject(value)) value = ownProperty(value, key);
    else return undefined;
  }
  return value;
}

// Returns an empty object for any other value, because clients may send anything and stored objects may lack optional fields.

export function asObject(value: unknown): JsonObject {
  return isJsonObject(value) ? value : {};
}

export function asText(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

export function asTexts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}
