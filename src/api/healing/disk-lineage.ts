import { sha256Hex } from '../../base/sha256-hex.ts';
import type { Instance, InstanceStatus } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { StandbySync } from './standby.ts';

/** Changes when the contents of a disk are replaced. */
export function readDiskLineage({
  rebuilt,
  restored,
  diskID,
}: Pick<InstanceStatus, 'diskID' | 'rebuilt' | 'restored'> = {}): string | undefined {
  // The disk's initial ID is left out, so that copies from releases without disk IDs stay valid.
  const replaced = diskID?.endsWith('-0') === false ? [diskID] : [];
  if ((rebuilt ?? restored ?? replaced[0]) === undefined) return undefined;
  return sha256Hex(JSON.stringify([rebuilt, restored?.snapshot, restored?.request, ...replaced])).slice(
    0,
    16,
  );
}

/** Whether the copy holds data that a restore or rebuild has since discarded, on the root disk or one of `volumes`. */
export function isStandbyCopyObsolete(
  round: StandbySync | undefined,
  { status }: Instance,
  volumes: readonly StorageVolume[],
): boolean {
  if (round === undefined) return false;
  const isRestored = (volume: StorageVolume): boolean =>
    (round.volumes ?? []).some(
      ({ uid, lineage }) => uid === volume.metadata.uid && lineage !== readDiskLineage(volume.status),
    );
  return round.lineage !== readDiskLineage(status) || volumes.some(isRestored);
}
