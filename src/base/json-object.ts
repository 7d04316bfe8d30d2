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

/** Without the members that are undefined: for objects that are put together of what is known. */
export function knownOf(object: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));
}

/** What keys and indexes lead to; undefined where they lead nowhere. */
export function valueAt(root: unknown, place: readonly string[]): unknown {
  let value = root;
  for (const key of place) {
    if (Array.isArray(value)) value = value[Number(key)];
    else if (isJsonObject(value)) value = ownProperty(value, key);
    else return undefined;
  }
  return value;
}

// Clients may send anything, and stored objects may lack what they need not have: what is not there is empty.

export function asObject(value: unknown): JsonObject {
  return isJsonObject(value) ? value : {};
}

export function asText(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

export function asTexts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}
