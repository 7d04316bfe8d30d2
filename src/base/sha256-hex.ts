import { createHash } from 'node:crypto';

/** Names on hosts and stored digests derive from this hash, so the algorithm must never change. */
export function sha256Hex(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex');
}
