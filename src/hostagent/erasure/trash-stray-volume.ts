import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { parseKey } from '../../api/resource.ts';
import { nameStrayGroup } from '../../api/storage/trash-companions.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { withReplacedDiskStatus, findDiskDisplacedBySwap } from '../trash/swap-disk.ts';
import { type Trash } from '../trash/trash.ts';
import { keyOfVolumeId } from '../shared/volume-id.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';

export interface TrashVolumeDeps extends Pick<AgentTools, 'memberName'> {
  readonly trash: Pick<Trash, 'keepDisplaced' | 'takesStrays'>;
}

/** Whether a healing or a swap has left these files behind, with writes that no other member has. */
export function isStrayVolume(
  { arrivesWith, epoch = 0, isDiscarded }: VolumeRecord,
  volume: StorageVolume | undefined,
): boolean {
  const { healed, setBackEpoch = 0 } = volume?.status ?? {};
  return (
    arrivesWith === undefined && isDiscarded !== true && epoch < Math.max(healed?.epoch ?? 0, setBackEpoch)
  );
}

/** Moves an unused stray volume to the trash. `volume` is its object, if that still exists. Returns false while that is under way. */
export function trashStrayVolume(
  { memberName, trash }: TrashVolumeDeps,
  {
    id,
    record,
    volume,
  }: { readonly id: string; readonly record: VolumeRecord; readonly volume: StorageVolume | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  const { pool, sizeBytes, epoch = 0 } = record;
  const { healed, swap } = volume?.status ?? {};
  const how = {
    reason: 'Stray',
    group: healed && nameStrayGroup(healed.instance),
    ...findDiskDisplacedBySwap(volume, memberName),
    renameBy: volume && `epoch ${epoch}`,
  } as const;
  const known = volume ?? describeLost(id, record);
  const owner = { ...known, status: { ...known.status, member: memberName } };
  return trash.keepDisplaced(
    swap ? withReplacedDiskStatus(owner, swap) : owner,
    { pool, volume: id, sizeBytes, links: { leftBehind: { disk: id, epoch } } },
    how,
    signal,
  );
}

/** The record has only a hash of the uid, so the ID stands in for that. */
function describeLost(id: string, { pool, sizeBytes, contentType, createdAt }: VolumeRecord): StorageVolume {
  const { apiVersion, kind } = storageVolumes;
  const size = sizeBytes === undefined ? undefined : `${sizeBytes}B`;
  return {
    apiVersion,
    kind,
    metadata: { ...parseKey(keyOfVolumeId(id)), uid: id, ...(createdAt && { creationTimestamp: createdAt }) },
    spec: { pool, size, contentType },
  };
}
