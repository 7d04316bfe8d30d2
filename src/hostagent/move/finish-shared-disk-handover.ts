import type { Instance } from '../../api/generated/instance.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { isHandedOver } from '../../api/placement/move.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { uidOf } from '../shared/agent-tools.ts';
import { isHostError } from '../exec/host-error.ts';
import type { DiskRecord, LiveMigratedDisks } from '../storage/instance-records.ts';
import type { PickTools } from '../instance/instance-tools.ts';
import { hostNameOf, volumeName } from '../shared/instance-names.ts';
import { createReferenceLookup, type ReferenceLookupDeps } from '../instance/spec/create-reference-lookup.ts';
import { claimVolume } from '../instance/disk/claim-volume.ts';
import { hasVolumeArrived, isReleaseOverdue } from './joined-disks.ts';
import { isStillPlacedHere } from './take-over-disk.ts';

export type SharedDiskHandoverDeps = PickTools<
  'clock' | 'clusterApi' | 'disks' | 'driver' | 'events' | 'records'
> &
  ReferenceLookupDeps;

/** Returns the record of a disk whose live move is not finished. */
export async function findDiskAwaitingHandover(
  { records }: PickTools<'records'>,
  stored: Instance,
): Promise<(DiskRecord & { readonly joined: LiveMigratedDisks }) | undefined> {
  if (stored.spec.type !== 'virtual-machine') return undefined;
  const record = await records.get(volumeName(hostNameOf(stored), uidOf(stored)));
  const disk = typeof record === 'object' ? record.disk : undefined;
  return disk?.joined && { ...disk, joined: disk.joined };
}

/**
 * The end of a live move on shared storage: this member becomes the holder of the disks that the VM already uses. A host error
 * only records an event, so that the later steps can still manage the VM.
 */
export async function finishSharedDiskHandover(
  deps: SharedDiskHandoverDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<undefined> {
  const disk = await findDiskAwaitingHandover(deps, stored);
  if (disk === undefined) return;
  const hostName = hostNameOf(stored);
  const volume = volumeName(hostName, uidOf(stored));
  const record = await deps.records.get(volume);
  // The disks are not taken over while the guest is still paused, because resuming the guest comes first.
  if (typeof record !== 'object' || (record.move !== undefined && isHandedOver(stored.status?.move))) return;
  const mayBreak = async (): Promise<boolean> =>
    isReleaseOverdue(disk.joined.atMs, deps.clock.now()) && isStillPlacedHere(deps, stored, signal);
  try {
    const { pool } = disk;
    const isShared = await deps.disks.isShared(pool);
    if (isShared && !(await claimVolume(deps.disks, { pool, volume, mayBreak }, signal))) return;
    await deps.driver.memory?.settle(hostName, signal);
  } catch (error) {
    signal.throwIfAborted();
    if (!isHostError(error)) throw error;
    deps.events.record(stored, 'Warning', 'Failed', `taking over its disk: ${describeError(error)}`);
    return;
  }
  if (haveVolumesArrived(deps, stored, disk.joined))
    await deps.records.put({ ...record, disk: { ...disk, joined: undefined } }, hostName);
}

/** A volume that was detached since the handover will not arrive. */
function haveVolumesArrived(
  deps: ReferenceLookupDeps,
  stored: Instance,
  { volumes }: LiveMigratedDisks,
): boolean {
  const { devices } = expandWithExistingProfiles(
    stored,
    createReferenceLookup(deps, stored.metadata).getProfile,
  );
  return volumes.every(
    ({ metadata: { name } }) =>
      hasVolumeArrived(deps.informers.volumes.get(keyInNamespaceOf(stored, name))) ||
      devices.values().every(({ disk }) => disk?.volume !== name),
  );
}
