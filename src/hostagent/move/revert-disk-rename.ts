import type { Instance } from '../../api/generated/instance.ts';
import { formatKey } from '../../api/resource.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { uidOf } from '../shared/agent-tools.ts';
import { killForDiskReplacement } from '../erasure/restore-disk.ts';
import type { PickTools, PickInformers } from '../instance/instance-tools.ts';
import { hostNameOf, volumeName } from '../shared/instance-names.ts';

export type RevertRenameDeps = PickTools<'disks' | 'driver' | 'events' | 'records' | 'wake'> &
  PickInformers<'instances'>;

const underWay: WorkResult = { recheckMs: 500 };

/**
 * Rolls back an unfinished rename when the new instance is deleted: the old instance gets its disk and snapshots
 * back. Returns undefined if the new instance holds no disk or snapshot of the old one.
 */
export async function revertDiskRename(
  deps: RevertRenameDeps,
  successor: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { disks, records } = deps;
  const former = findFormer(deps, successor);
  if (former === undefined) return undefined;
  const hostName = hostNameOf(successor);
  const volume = volumeName(hostName, uidOf(successor));
  const to = volumeName(hostNameOf(former), uidOf(former));
  if (disks.isBusy(to)) return underWay;
  // The record exists from before the first rename until the rollback is complete, so without it there is nothing to undo.
  const record = await records.get(volume);
  const disk = typeof record === 'object' ? record.disk : undefined;
  if (disk === undefined) return undefined;
  const doing = `returning its disk to ${former.metadata.name}`;
  // An earlier step of the deletion has already drained the instance.
  const drained = { ...deps, isDraining: () => Promise.resolve(false) };
  if (await killForDiskReplacement(drained, { stored: successor, hostName }, 'Renaming', doing, signal)) {
    const request = { doing, wake: () => deps.wake(hostName), after: () => records.remove(volume) };
    disks.changeSnapshot(disk.pool, { action: 'renameVolume', volume, to }, request);
  }
  return underWay;
}

function findFormer({ informers }: RevertRenameDeps, successor: Instance): Instance | undefined {
  const former = informers.instances.get(
    formatKey({ ...successor.metadata, name: successor.status?.renamedFrom ?? '' }),
  );
  return former?.status?.renamedTo?.uid === uidOf(successor) &&
    former.metadata.deletionTimestamp === undefined
    ? former
    : undefined;
}
