import { type ConditionText, findCondition } from '../../../api/conditions.ts';
import type { InstanceStatusSwap } from '../../../api/generated/instance.ts';
import { storageVolumes } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { readyCondition } from '../../../api/report-condition.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { type AgentTools, commitStatus } from '../../shared/agent-tools.ts';
import type { InstanceDisks } from '../../instance/disk/instance-disks.ts';
import type { RecordStore } from '../../shared/record-store.ts';
import { type SwapDeps, swapDisk, swappingDiskMessage } from '../../trash/swap-disk.ts';
import type { RestoreVolumeDeps } from './restore-volume.ts';
import { volumeIdOf } from '../../shared/volume-id.ts';
import type { VolumeRecord } from '../../storage/volume-record.ts';
import { listVolumeUsers } from '../../volume/volume-users.ts';

export interface SwapVolumeDeps extends Pick<AgentTools, 'clusterApi'>, SwapDeps {
  readonly disks: Pick<InstanceDisks, 'gate'> & SwapDeps['disks'];
  readonly instances: RestoreVolumeDeps['instances'];
  readonly records: RecordStore<VolumeRecord>;
}

/** Carries out `status.swap`. Returns the condition `Ready` while that is under way, and undefined once it has written the result. */
export async function swapVolume(
  deps: SwapVolumeDeps,
  stored: StorageVolume,
  swap: InstanceStatusSwap,
  signal: AbortSignal,
): Promise<ConditionText | undefined> {
  const { disks, instances, records } = deps;
  const { epoch, path = '', restored } = stored.status ?? {};
  const underWay = { status: 'False', reason: 'Restoring', message: swappingDiskMessage } as const;
  // No instance starts with a volume that is not ready. The gate waits for the starts that are already planned.
  if (findCondition(stored.status, readyCondition)?.reason !== underWay.reason) return underWay;
  using closure = disks.gate.close(path, swappingDiskMessage);
  await raceWithAbort(closure.settled, signal);
  if ((await listVolumeUsers(instances, path, signal)).length > 0)
    return { ...underWay, message: `${swappingDiskMessage}: waiting until no instance runs with it` };
  const id = volumeIdOf(stored);
  const phase = await swapDisk(
    deps,
    { owner: stored, swap, sizeBytes: (await records.get(id))?.sizeBytes },
    signal,
  );
  if (phase === 'Requested') return underWay;
  if (phase === 'Done')
    await records.put(id, {
      pool: swap.pool,
      isMade: true,
      sizeBytes: swap.sizeBytes,
      epoch,
      restored,
    });
  await commitStatus(deps, storageVolumes, stored, { swap: { ...swap, phase } }, signal);
  return undefined;
}
