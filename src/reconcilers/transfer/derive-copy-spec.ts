import type { Instance, InstanceDevice, InstanceSpec } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { StorageVolume, StorageVolumeSpec } from '../../api/generated/storage-volume.ts';
import type { TransferSpec } from '../../api/generated/transfer.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';

/** The location of the copy, from the Transfer or from an existing copy. */
export interface Destination<T> extends Pick<TransferSpec, 'member' | 'pool'> {
  readonly existing: T | undefined;
}

/** Returns the copy's spec: the original's settings, but the copy's own placement and one-shot disk requests. */
export function deriveInstanceCopySpec(
  { spec }: Instance,
  { existing, member, pool }: Destination<Instance>,
  getProfile: (name: string) => Profile | undefined,
): InstanceSpec {
  const own = existing?.spec ?? { placement: member === undefined ? undefined : { member } };
  const { from, hold, live, moveToPool, placement, rebuild, renamedFrom, restore, standby } = own;
  const carried: InstanceSpec = {
    ...spec,
    from,
    hold,
    live,
    moveToPool,
    placement,
    rebuild,
    renamedFrom,
    restore,
    image: existing === undefined ? spec.image : existing.spec.image,
    standby: standby ?? (spec.standby && { ...spec.standby, member: undefined }),
  };
  const wanted =
    existing === undefined ? pool : findRootDiskDevice(existing.spec, getProfile)?.[1].disk?.pool;
  return wanted === undefined ? carried : withRootIn(wanted, carried, getProfile);
}

function withRootIn(
  wanted: string,
  carried: InstanceSpec,
  getProfile: (name: string) => Profile | undefined,
): InstanceSpec {
  const [name, root] = findRootDiskDevice(carried, getProfile) ?? [];
  if (name === undefined || root?.disk?.pool === wanted) return carried;
  const moved: InstanceDevice = { type: 'disk', disk: { ...root?.disk, pool: wanted } };
  return { ...carried, devices: { ...carried.devices, [name]: moved } };
}

export function findRootDiskDevice(
  spec: InstanceSpec,
  getProfile: (name: string) => Profile | undefined,
): readonly [string, InstanceDevice] | undefined {
  return [...expandWithExistingProfiles({ spec }, getProfile).devices].find(
    ([, { disk }]) => disk?.path === '/',
  );
}

export function deriveVolumeCopySpec(
  { spec }: StorageVolume,
  { existing, member, pool = spec.pool }: Destination<StorageVolume>,
): StorageVolumeSpec {
  const own = existing?.spec ?? { pool, member };
  const { from, hold, restore, volumeName } = own;
  return { ...spec, from, hold, restore, volumeName, pool: own.pool, member: own.member };
}
