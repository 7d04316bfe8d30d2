import type { StoredEntry, Transaction, WriteOperation } from '../store/store.ts';
import type { DiskLevel } from './disk-level.ts';

/** Key prefixes that stay writable longer than others when disks fill. */
export interface LowSpaceWritablePrefixes {
  /** Always writable, because the cluster needs them to recover. */
  readonly vital: readonly string[];
  /** Writable until the disks are full, because they report the problem. */
  readonly telling: readonly string[];
}

/** Allows the small growth of routine updates, such as an added condition or address. */
const smallGrowthBytes = 1_024;

/** Returns the first operation that this disk level does not allow. */
export function findDisallowedWrite(
  { operations, isRemoval }: Transaction,
  level: DiskLevel,
  read: (key: string) => StoredEntry | undefined,
  prefixes: LowSpaceWritablePrefixes,
): WriteOperation | undefined {
  if (level === 'ok' || isRemoval === true) return undefined;
  const isKept = (key: string): boolean => {
    const kept = level === 'low' ? [...prefixes.vital, ...prefixes.telling] : prefixes.vital;
    return kept.some((prefix) => key.startsWith(prefix));
  };
  return operations.find((operation) => {
    if (operation.kind === 'delete' || isKept(operation.key)) return false;
    const stored = read(operation.key);
    if (stored === undefined) return true;
    const growthBytes = operation.value.byteLength - stored.value.byteLength;
    // On a full disk, reject same-size updates too: each takes log space that a deletion may need.
    return level === 'full' ? growthBytes >= 0 : growthBytes > smallGrowthBytes;
  });
}
