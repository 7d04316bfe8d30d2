import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isHeldStill, movesAlone } from '../../api/placement/move.ts';
import { keyBeside } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';

/** The objects on this member. */
export interface HeldVolumeDeps {
  readonly volumes: Informer<StorageVolume>;
  readonly placed: Pick<Informer<Instance>, 'get'>;
}

/** Whether what is done to its files here would not arrive: they are being copied for the last time, or it has left. */
export function isVolumeHeld({ volumes, placed }: HeldVolumeDeps, key: string): boolean {
  const volume = volumes.get(key);
  if (volume?.status?.move === undefined) return volume === undefined;
  if (volume.status.move.instance === undefined) return movesAlone(volume);
  const carrier = placed.get(keyBeside(volume, volume.status.move.instance));
  return carrier === undefined || isHeldStill(carrier);
}
