import type { FoundRecord } from '../instance-records.ts';

export interface DiskFacts {
  readonly isThere: boolean;
  readonly record: FoundRecord | undefined;
  /** The disk's image according to the object's status. */
  readonly toldDigest: string | undefined;
}

/**
 * Whether an instance's disk is used, made, or missed. Missing is not absent: as soon as anybody remembers that it was
 * made, a new one would be an empty one in the place of somebody's data.
 */
export function evaluateDisk({ isThere, record, toldDigest }: DiskFacts): 'make' | 'missing' | 'use' {
  if (isThere) return 'use';
  if (toldDigest !== undefined || record === 'unreadable') return 'missing';
  return record?.disk?.isMade === true ? 'missing' : 'make';
}
