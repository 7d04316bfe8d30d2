import { createHash } from 'node:crypto';

/** Names on hosts and stored digests are made of it: it can never become another hash. */
export function sha256Hex(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex');
}
