import type { StoragePool } from '../generated/storage-pool.ts';

/** Returns the warning for a disk of a container with `security.nesting` that goes from one pool to another. */
export function findSubvolumeLoss(
  from: StoragePool | undefined,
  to: StoragePool | undefined,
): string | undefined {
  if (from?.spec.driver !== 'btrfs' || to?.spec.driver === 'btrfs') return undefined;
  const where = to === undefined ? 'unless the target pool is on btrfs' : `in pool ${to.metadata.name}`;
  return `${where}, nested btrfs subvolumes become directories, which Docker's btrfs driver cannot use`;
}
