import type { StoragePool } from '../generated/storage-pool.ts';
import { poolHas } from './driver-capabilities.ts';

/** Returns the warning for a disk of a container with `security.nesting` that goes from one pool to another. */
export function findSubvolumeLoss(
  from: StoragePool | undefined,
  to: StoragePool | undefined,
): string | undefined {
  if (!poolHas(from, 'nestedSubvolumes') || poolHas(to, 'nestedSubvolumes')) return undefined;
  const where = to === undefined ? 'unless the target pool is on btrfs' : `in pool ${to.metadata.name}`;
  return `${where}, nested btrfs subvolumes become directories, which Docker's btrfs driver cannot use`;
}
