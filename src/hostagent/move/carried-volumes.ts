import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { isHandedOver, listIncomingVolumes } from '../../api/placement/move.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { HostError } from '../exec/host-error.ts';
import type { PickTools, PickInformers } from '../instance/instance-tools.ts';
import { hostNameOf } from '../shared/instance-names.ts';
import { resolveInstance } from '../instance/spec/resolve-instance.ts';
import { createReferenceLookup, type ReferenceLookupDeps } from '../instance/spec/create-reference-lookup.ts';
import { volumeIdOf } from '../shared/volume-id.ts';
import { listVolumeUsers } from '../volume/volume-users.ts';

/** Whether no job is changing the stopped instance's volumes, and none can start. Runs on the source of a move. */
export async function areVolumesIdle(
  { disks, driver, informers }: PickTools<'disks' | 'driver'> & PickInformers<'volumes'>,
  stored: Instance,
  signal: AbortSignal,
): Promise<boolean> {
  for (const { name } of stored.status?.move?.volumes ?? []) {
    const volume = informers.volumes.get(keyInNamespaceOf(stored, name));
    if (volume?.status?.move?.instance !== stored.metadata.name || disks.isBusy(volumeIdOf(volume)))
      return false;
    const [user] = await listVolumeUsers(driver, volume.status.path ?? '', signal);
    if (user !== undefined) throw new HostError('InUse', `volume ${name} is still mounted in ${user}`);
  }
  return true;
}

/**
 * Whether a job on one of the VM's shared volumes, such as a snapshot, could still resume the VM. Runs on
 * the source of a live move.
 */
export function isSharedVolumeBusy(
  { disks, informers }: PickTools<'disks'> & PickInformers<'volumes'>,
  stored: Instance,
): boolean {
  return (stored.status?.move?.sharedVolumes ?? []).some((name) => {
    const volume = informers.volumes.get(keyInNamespaceOf(stored, name));
    return volume !== undefined && disks.isBusy(volumeIdOf(volume));
  });
}

/**
 * On the source of a live move: throws if another instance here has just attached one of the VM's shared volumes. The target's
 * takeover of that volume would cut that instance off from it.
 */
export async function requireExclusiveVolumeUse(
  { driver, informers }: PickTools<'driver'> & PickInformers<'volumes'>,
  stored: Instance,
  signal: AbortSignal,
): Promise<void> {
  for (const name of stored.status?.move?.sharedVolumes ?? []) {
    const path = informers.volumes.get(keyInNamespaceOf(stored, name))?.status?.path;
    const users = path === undefined ? [] : await listVolumeUsers(driver, path, signal);
    const other = users.find((user) => user !== hostNameOf(stored));
    if (other !== undefined)
      throw new HostError('InUse', `volume ${name} is also attached to ${other}; detach it there first`);
  }
}

/** Whether the target of a move should wait quietly for the volumes, which are handed over shortly after their instance. */
export function awaitsVolumes(deps: ReferenceLookupDeps, stored: Instance): boolean {
  const move = stored.status?.move;
  const isOnItsWay = (name: string): boolean => {
    const volume = deps.informers.volumes.get(keyInNamespaceOf(stored, name));
    return volume === undefined || findCondition(volume.status, 'Ready')?.reason === 'Moving';
  };
  if (!isHandedOver(move) || move?.live === true || !listIncomingVolumes(move).some(isOnItsWay)) return false;
  // The volume may have been detached and deleted instead.
  const resolution = resolveInstance(stored, createReferenceLookup(deps, stored.metadata));
  return resolution.kind === 'blocked' && resolution.reason === 'VolumeNotReady';
}
