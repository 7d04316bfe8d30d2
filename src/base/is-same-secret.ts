import { createHash, timingSafeEqual } from 'node:crypto';

/** Compares in constant time, which reveals neither where the two differ nor the length of the correct one. */
export function isSameSecret(sent: string, wanted: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(sent), digest(wanted));
}
