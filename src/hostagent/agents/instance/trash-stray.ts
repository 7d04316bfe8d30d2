import type { Instance } from '../../../api/generated/instance.ts';
import { isHealedSince, isHealedFromStandbySince } from '../../../api/healing/run-lease.ts';
import { volumeName } from '../../../api/storage/disk-names.ts';
import type { RemoveCopyDeps } from '../../move/spare-disk.ts';
import { withReplacedDiskStatus, findDiskDisplacedBySwap, swapRecheckMs } from '../../trash/swap-disk.ts';
import { type DisplacedDisk, type Trash } from '../../trash/trash.ts';
import { type InstanceRecord, instanceFromRecord } from '../../storage/instance-records.ts';
import { hostNameOf } from '../../shared/instance-names.ts';
import { removeFromHost, removeInstanceKeepDisk } from '../../erasure/remove-instance.ts';

export type TrashStrayDeps = RemoveCopyDeps & {
  readonly trash: Pick<Trash, 'keepDisplaced' | 'takes' | 'takesStrays'>;
};

/** Decides whether the disk of an instance that is not placed here goes to the trash once it is stopped, and as what. */
export async function findDisplacedDisk(
  { disks, memberName, trash }: TrashStrayDeps,
  record: InstanceRecord,
  current: Instance | undefined,
): Promise<DisplacedDisk | undefined> {
  const { disk, isDeleted, move, object, uid } = record;
  if (!trash.takesStrays() || disk?.isMade !== true || disk.sparePool !== undefined) return undefined;
  if (isDeleted === true || move === 'arriving' || (await disks.isShared(disk.pool))) return undefined;
  if (current?.metadata.uid !== uid) return { reason: 'Stray', renameBy: undefined };
  const { epoch } = object.status ?? {};
  const renameBy = `epoch ${epoch ?? 0}`;
  if (current.status?.member === undefined) return undefined;
  if (isHealedFromStandbySince(current, epoch))
    return { reason: 'Stray', ...findDiskDisplacedBySwap(current, memberName), renameBy };
  // The instance has gone on with all that is in the copy of a move.
  if (move !== undefined) return undefined;
  if (!isHealedSince(current, epoch)) return { reason: 'Stray', renameBy };
  return trash.takes(current) ? { reason: 'Healed', renameBy } : undefined;
}

/** Removes the guest, and moves its disk to the trash. Returns the delay until the next check, or undefined when done. */
export async function trashStray(
  deps: TrashStrayDeps,
  {
    record,
    current,
    how,
  }: { readonly record: InstanceRecord; readonly current: Instance | undefined; readonly how: DisplacedDisk },
  signal: AbortSignal,
): Promise<number | undefined> {
  const hostName = hostNameOf(record.object);
  const volume = volumeName(hostName, record.uid);
  const { pool = '', sizeBytes, volumes } = record.disk ?? {};
  const waitMs = await removeInstanceKeepDisk(deps, hostName, volume, signal);
  if (waitMs !== undefined) return waitMs;
  const swap = how.reason === 'Swapped' ? current?.status?.swap : undefined;
  const owner =
    swap === undefined
      ? instanceFromRecord(record)
      : withReplacedDiskStatus(instanceFromRecord(record), swap);
  if (!(await deps.trash.keepDisplaced(owner, { pool, volume, sizeBytes, links: { volumes } }, how, signal)))
    return swapRecheckMs;
  // What is left under the former name is the state of its transfers.
  return removeFromHost(deps, { hostName, id: volume, isForAll: false }, signal);
}
