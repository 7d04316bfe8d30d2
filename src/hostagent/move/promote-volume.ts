import type { ConditionText } from '../../api/conditions.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { instanceHostName } from '../shared/instance-names.ts';
import type { RecordStore } from '../shared/record-store.ts';
import { isVolumeStillPlacedHere } from './take-over-volume.ts';
import { type TrashVolumeDeps, isStrayVolume, trashStrayVolume } from '../erasure/trash-stray-volume.ts';
import { volumeIdOf } from '../shared/volume-id.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';
import { promoteCopy } from '../standby/promote-copy.ts';

interface PromoteDeps extends Pick<AgentTools, 'clusterApi'>, TrashVolumeDeps {
  readonly disks: Pick<InstanceDisks, 'changeSnapshot' | 'find' | 'isBusy' | 'remove'>;
  readonly records: RecordStore<VolumeRecord>;
}

const underWay: ConditionText = { status: 'False', reason: 'Moving', message: 'promoting its standby copy' };

/**
 * Turns the standby copy into the volume, after its instance was healed to this member. Returns undefined if
 * done or not needed.
 */
export async function promoteVolume(
  deps: PromoteDeps,
  stored: StorageVolume,
  signal: AbortSignal,
): Promise<ConditionText | undefined> {
  const { disks, records } = deps;
  const { epoch, healed, recovery, restored } = stored.status ?? {};
  if (healed === undefined || healed.epoch !== epoch) return undefined;
  if (healed.promoted === true || recovery !== undefined) return undefined;
  const { pool } = stored.spec;
  const volume = volumeIdOf(stored);
  const record = await records.get(volume);
  if (record !== undefined && record.arrivesWith === undefined && (record.epoch ?? 0) >= epoch)
    return undefined;
  if (!(await isVolumeStillPlacedHere(deps, stored, signal))) return underWay;
  if (record !== undefined) {
    // A copy that stayed behind may be the stray of an earlier healing. That of an unfinished move is just removed.
    const mayBeStray = record.isMade && isStrayVolume(record, stored) && deps.trash.takesStrays();
    if (mayBeStray && !(await trashStrayVolume(deps, { id: volume, record, volume: stored }, signal)))
      return underWay;
    if ((await disks.remove(volume, record.pool, signal)) === 'Done') await records.remove(volume);
    return underWay;
  }
  const hostName = instanceHostName(stored.metadata.namespace ?? 'default', healed.instance);
  const promotion = await promoteCopy(disks, { hostName, pool, volume }, healed.serial, signal);
  if (promotion !== 'Done') return promotion === 'Missing' ? undefined : underWay;
  await records.put(volume, { pool, isMade: true, epoch, restored });
  return undefined;
}
