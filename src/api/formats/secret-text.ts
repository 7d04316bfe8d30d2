/** Encodes text for the `data` of a Secret. */
export function encodeSecretText(text: string): string {
  return Buffer.from(text).toString('base64');
}

/** Decodes a value of a Secret's `data`. Returns an empty string for a missing key. */
export function decodeSecretText(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString();
}
