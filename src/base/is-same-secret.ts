import { createHash, timingSafeEqual } from 'node:crypto';

/** How long it takes tells neither where the two differ nor how long the right one is. */
export function isSameSecret(sent: string, wanted: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(sent), digest(wanted));
}
