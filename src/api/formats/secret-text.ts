/** For the `data` of a Secret. */
export function encodeSecretText(text: string): string {
  return Buffer.from(text).toString('base64');
}

/** Of the `data` of a Secret; empty where the key is missing. */
export function decodeSecretText(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString();
}
