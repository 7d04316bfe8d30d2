import { findCondition, type ConditionText } from '../../api/conditions.ts';
import { members, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { mayTakeOverSharedDisks } from '../../api/healing/outage.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { isHostError } from '../exec/host-error.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { isReleaseOverdue } from './joined-disks.ts';
import type { RecordStore } from '../shared/record-store.ts';
import { claimVolume } from '../instance/disk/claim-volume.ts';
import { recoverDisk, type RecoverDiskDeps } from '../instance/disk/recover-disk.ts';
import { volumeIdOf } from '../shared/volume-id.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';

interface TakeOverVolumeDeps extends Pick<AgentTools, 'clock'>, RecoverDiskDeps {
  readonly disks: Pick<InstanceDisks, 'detach'> & RecoverDiskDeps['disks'];
  readonly records: RecordStore<VolumeRecord>;
}

/** Takes over a volume of a shared pool from another member. Returns a condition while it has to wait. */
export async function takeOverVolume(
  deps: TakeOverVolumeDeps,
  stored: StorageVolume,
  signal: AbortSignal,
): Promise<ConditionText | undefined> {
  const { disks, records } = deps;
  const { epoch, formerMembers, restored } = stored.status ?? {};
  const { pool } = stored.spec;
  const volume = volumeIdOf(stored);
  if (stored.status?.recovery !== undefined && (await isRecoverable(deps, stored))) {
    const claim = { pool, volume, mayBreak: () => isVolumeStillPlacedHere(deps, stored, signal) };
    if (!(await recoverDisk(deps, stored, claim, signal)))
      return { status: 'False', reason: 'Making', message: `taking it over in pool ${pool}` };
  }
  if (formerMembers === undefined) return undefined;
  const record = await records.get(volume);
  if (record?.epoch === epoch) return describeArrived(stored);
  // Drop a mount from an earlier placement, which another member may have fenced. If it is busy, the volume never left.
  if (record !== undefined && record.isJoined !== true)
    await disks.detach(pool, volume, signal).catch((error: unknown) => {
      if (!isHostError(error, 'Busy')) throw error;
    });
  const mayBreak = async (): Promise<boolean> => {
    const holders = await Promise.all(
      formerMembers.map((name) => deps.clusterApi.get(members, { name }, signal)),
    );
    return (
      (holders.some(mayTakeOverSharedDisks) || isOverdue(deps, stored, record)) &&
      isVolumeStillPlacedHere(deps, stored, signal)
    );
  };
  if (!(await claimVolume(disks, { pool, volume, mayBreak }, signal)))
    return {
      status: 'False',
      reason: 'Moving',
      message: `waiting until member ${formerMembers.join(' or ')} has released it, or is fenced`,
    };
  await records.put(volume, { pool, isMade: true, epoch, restored });
  return describeArrived(stored);
}

/** False for a volume that is moving here from another member, while that member still has time to flush and release it. */
async function isRecoverable(
  { clock, disks, records }: TakeOverVolumeDeps,
  stored: StorageVolume,
): Promise<boolean> {
  const { spec, status } = stored;
  if (status?.scope === 'Cluster' || !(await disks.isShared(spec.pool))) return false;
  const { reason, lastTransitionTime = '' } = findCondition(status, readyCondition) ?? {};
  if (reason === 'Moving' && !isReleaseOverdue(Date.parse(lastTransitionTime), clock.now())) return false;
  return (await records.get(volumeIdOf(stored)))?.isJoined !== true;
}

/** Whether a live-migrated VM has used the volume here for longer than the source should need to release it. */
function isOverdue(
  { clock }: TakeOverVolumeDeps,
  { status }: StorageVolume,
  record: VolumeRecord | undefined,
): boolean {
  const { lastTransitionTime = '' } = findCondition(status, readyCondition) ?? {};
  const isJoined = record?.isJoined === true && status?.epoch === (record.epoch ?? 0) + 1;
  return isJoined && isReleaseOverdue(Date.parse(lastTransitionTime), clock.now());
}

/**
 * Replaces the `Ready` reason `Moving` with `Arrived`. The controller may reassign a volume whose reason is `Moving`, so the
 * volume is not touched until then.
 */
function describeArrived({ status }: StorageVolume): ConditionText | undefined {
  if (findCondition(status, readyCondition)?.reason !== 'Moving') return undefined;
  return { status: 'False', reason: 'Arrived', message: 'has moved to this member' };
}

/** Queries the API, because a member that is cut off from the cluster may still reach the pool. */
export async function isVolumeStillPlacedHere(
  { clusterApi }: Pick<AgentTools, 'clusterApi'>,
  { metadata, status }: StorageVolume,
  signal: AbortSignal,
): Promise<boolean> {
  const current = await clusterApi.get(storageVolumes, metadata, signal);
  return current?.metadata.uid === metadata.uid && current?.status?.epoch === status?.epoch;
}
