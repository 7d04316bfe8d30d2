import type { InstanceStatusSwap } from '../../api/generated/instance.ts';
import { nameDiskOf } from '../../api/storage/disk-names.ts';
import type { ItemLinks } from '../../api/storage/volume-links.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { DiskOwner } from './build-item.ts';
import { renameFromTrash } from './open-content.ts';
import { type DisplacedDisk, type Trash } from './trash.ts';

export interface SwapDeps extends Pick<AgentTools, 'memberName'> {
  readonly disks: Pick<InstanceDisks, 'changeSnapshot' | 'has' | 'isBusy' | 'listSnapshots'>;
  readonly trash: Pick<Trash, 'keepDisplaced'>;
}

export const swapRecheckMs = 100;
export const swappingDiskMessage = 'swapping its disk with the trash';

/**
 * Carries out `status.swap` for a disk that is not in use, and returns its phase. The pool alone shows how far that has come, so
 * any member can resume it after a crash. `sizeBytes` and `links` are those of the former disk.
 */
export async function swapDisk(
  { disks, memberName, trash }: SwapDeps,
  {
    owner,
    swap,
    ...former
  }: {
    readonly owner: DiskOwner;
    readonly swap: InstanceStatusSwap;
    readonly sizeBytes: number | undefined;
    readonly links?: ItemLinks;
  },
  signal: AbortSignal,
): Promise<InstanceStatusSwap['phase']> {
  const { id, disk, pool, member = memberName } = swap;
  const volume = nameDiskOf(owner);
  // The instance was healed meanwhile, away from the item, or has the item's disk already.
  if (member !== memberName || disk === volume) return 'Failed';
  if (disks.isBusy(disk) || disks.isBusy(volume)) return 'Requested';
  if (!(await disks.has(pool, disk, signal)))
    return (await disks.has(pool, volume, signal)) ? 'Done' : 'Failed';
  // The item must not be erased with an object that has not got it yet.
  const hasBegun = swap.from === undefined && !(await disks.has(pool, volume, signal));
  if (owner.metadata.deletionTimestamp !== undefined && !hasBegun) return 'Failed';
  const how = {
    reason: 'Restored',
    erasedBy: swap.by,
    group: id,
    renameBy: id,
    leavesSnapshots: true,
  } as const;
  if (
    await trash.keepDisplaced(withReplacedDiskStatus(owner, swap), { pool, volume, ...former }, how, signal)
  )
    await renameFromTrash(disks, { pool, volume: disk, to: volume }, () => undefined, signal);
  return 'Requested';
}

/** Returns the object with the status of the disk that the swap replaces. */
export function withReplacedDiskStatus<T extends DiskOwner>(
  owner: T,
  { formerImageDigest, formerSince }: InstanceStatusSwap,
): T {
  return { ...owner, status: { ...owner.status, imageDigest: formerImageDigest, diskSince: formerSince } };
}

/** Returns how a disk that this member no longer runs goes to the trash, if a swap has left it here. */
export function findDiskDisplacedBySwap(
  current: DiskOwner | undefined,
  memberName: string,
): Omit<DisplacedDisk, 'renameBy'> | undefined {
  const { id, by, from } = current?.status?.swap ?? {};
  return from === memberName ? { reason: 'Swapped', erasedBy: by, group: id } : undefined;
}
