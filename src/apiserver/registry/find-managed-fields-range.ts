const syntax = { quote: 0x22, backslash: 0x5c, comma: 0x2c };
const opening = new Set([0x5b, 0x7b]);
const closing = new Set([0x5d, 0x7d]);
const key = Buffer.from('"managedFields":');

/**
 * Returns the byte range of `managedFields` and one adjacent comma in stored JSON, or an empty range if there is none. The
 * members of `metadata` begin at `start`, and always include the name.
 */
export function findManagedFieldsRange(
  bytes: Uint8Array,
  start: number,
): readonly [from: number, to: number] {
  for (let from = start; ;) {
    const end = findEndOfMember(bytes, from);
    const isLast = bytes[end] !== syntax.comma;
    if (key.equals(bytes.subarray(from, from + key.length)))
      return isLast ? [from - 1, end] : [from, end + 1];
    if (isLast) return [start, start];
    from = end + 1;
  }
}

/** Returns the offset after the closing brace of the object whose first member begins at `start`. */
export function findEndOfObject(bytes: Uint8Array, start: number): number {
  let end = findEndOfMember(bytes, start);
  while (bytes[end] === syntax.comma) end = findEndOfMember(bytes, end + 1);
  return end + 1;
}

/** Returns the offset of the comma or brace after the member that begins at `start`. */
function findEndOfMember(bytes: Uint8Array, start: number): number {
  let depth = 0;
  let isInText = false;
  for (let index = start; index < bytes.length; index += 1) {
    const byte = bytes[index] ?? 0;
    if (isInText) {
      if (byte === syntax.backslash) index += 1;
      else if (byte === syntax.quote) isInText = false;
    } else if (byte === syntax.quote) isInText = true;
    else if (opening.has(byte)) depth += 1;
    else if (closing.has(byte) ? (depth -= 1) < 0 : byte === syntax.comma && depth === 0) return index;
  }
  return bytes.length;
}
