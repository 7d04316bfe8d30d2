import type { FoundRecord } from '../../storage/instance-records.ts';

export interface DiskFacts {
  readonly isThere: boolean;
  readonly record: FoundRecord | undefined;
  /** The disk's image according to the object's status. */
  readonly toldDigest: string | undefined;
}

/**
 * Decides whether to use an instance's disk, create it, or report it as missing. If the record or the status shows that the
 * disk was created, it is never created again, because an empty disk would replace the user's data.
 */
export function decideRootDiskAction({ isThere, record, toldDigest }: DiskFacts): 'make' | 'missing' | 'use' {
  if (isThere) return 'use';
  if (toldDigest !== undefined || record === 'unreadable') return 'missing';
  return record?.disk?.isMade === true ? 'missing' : 'make';
}
