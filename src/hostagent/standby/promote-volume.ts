import type { ConditionText } from '../../api/conditions.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { AgentTools } from '../agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { instanceHostName } from '../instance/names.ts';
import type { RecordStore } from '../record-store.ts';
import { isVolumeStillOwn } from '../volume/take-up-volume.ts';
import { volumeIdOf } from '../volume/volume-id.ts';
import type { VolumeRecord } from '../volume/volume-record.ts';
import { promoteCopy } from './promote-copy.ts';

interface PromoteDeps extends Pick<AgentTools, 'clusterApi'> {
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
  if (!(await isVolumeStillOwn(deps, stored, signal))) return underWay;
  if (record !== undefined) {
    // Removes the leftovers of a move: a partial copy whose source failed, or a copy that stayed behind.
    if ((await disks.remove(volume, record.pool, signal)) === 'Done') await records.remove(volume);
    return underWay;
  }
  const hostName = instanceHostName(stored.metadata.namespace ?? 'default', healed.instance);
  const promotion = await promoteCopy(disks, { hostName, pool, volume }, healed.serial, signal);
  if (promotion !== 'Done') return promotion === 'Missing' ? undefined : underWay;
  await records.put(volume, { pool, isMade: true, epoch, restored });
  return undefined;
}
