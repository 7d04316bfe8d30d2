import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import {
  isHandedOver,
  isHeldForHandover,
  isVolumeOpenedByMoveTarget,
  isVolumeMovingAlone,
} from '../../api/placement/move.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';

/** The objects on this member. */
export interface HeldVolumeDeps {
  readonly volumes: Informer<StorageVolume>;
  readonly placed: Pick<Informer<Instance>, 'get' | 'list'>;
  /** The instances that are moving away from this member, including after their handover. */
  readonly leaving: Pick<Informer<Instance>, 'list'>;
}

/** Whether local changes to the volume would be lost, because a move's final copy is running or the volume has left. */
export function isVolumeLockedByMove(deps: HeldVolumeDeps, key: string): boolean {
  const { placed, volumes } = deps;
  const volume = volumes.get(key);
  if (volume?.status?.move === undefined) return volume === undefined || isLeavingLive(deps, volume);
  if (volume.status.move.instance === undefined) return isVolumeMovingAlone(volume);
  const carrier = placed.get(keyInNamespaceOf(volume, volume.status.move.instance));
  return carrier === undefined || isHeldForHandover(carrier);
}

/** A snapshot pauses the VM and then resumes it, which the source of a live move must not do: the target may be writing by then. */
function isLeavingLive({ leaving, placed }: HeldVolumeDeps, volume: StorageVolume): boolean {
  if (volume.status?.rawDisk !== true) return false;
  const { name } = volume.metadata;
  const { member } = volume.status;
  return [...placed.list(), ...leaving.list()].some((instance) => {
    const move = instance.status?.move;
    if (move?.from !== member || !isVolumeOpenedByMoveTarget(move, name, move?.to)) return false;
    return (
      keyInNamespaceOf(instance, name) === keyOf(volume) &&
      (isHeldForHandover(instance) || isHandedOver(move))
    );
  });
}
