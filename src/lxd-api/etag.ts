import { hashValue } from '../lxd/views/hash-value.ts';
import type { Call } from './call.ts';
import { LxdError } from './reply.ts';

/** Hashes the writable fields as LXD shows them. A resourceVersion would change with every status update. */
export function etagOf(writable: object): string {
  return hashValue(writable);
}

export function checkEtag({ request }: Pick<Call, 'request'>, current: string): void {
  const given = request.headers['if-match']?.replaceAll('"', '') ?? '';
  if (given !== '' && given !== current)
    throw new LxdError(412, `ETag doesn't match: ${current} vs ${given}`);
}
