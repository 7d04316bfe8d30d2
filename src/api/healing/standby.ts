import type { CaptureName } from '../capture/build-capture.ts';
import { describeCapture } from '../capture/consistency.ts';
import type { Instance, InstanceStatusStandby } from '../generated/instance.ts';
import type { SnapshotOf } from '../generated/snapshot.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { findHealing } from './run-lease.ts';

export type Standby = InstanceStatusStandby;
export type StandbySync = NonNullable<Standby['copy']>;

export const standbyFreshCondition = 'StandbyFresh';

// Extra time for the copying itself, and for the cluster to notice a failure.
const allowanceSeconds = 300;

export function nameStandbySync({ at }: StandbySync): CaptureName {
  return { purpose: 'standby', id: at.replaceAll(/\D/g, '') };
}

export interface CopiedDisk extends SnapshotOf {
  readonly uid: string;
  readonly pool: string;
}

/** Returns the disks of a standby copy: the root disk and the volumes. */
export function listCopiedDisks(
  { metadata: { name, uid = '' }, status }: Instance,
  round: StandbySync | undefined,
  pool = status?.standby?.pool ?? '',
): readonly CopiedDisk[] {
  const volumes = (round?.volumes ?? []).map((volume) => ({ ...volume, kind: 'StorageVolume' as const }));
  return [{ kind: 'Instance', name, uid, pool }, ...volumes];
}

/** Returns the last complete copy, with the member and pool that hold it. */
export function locateStandbyCopy(standby: Standby | undefined): Standby | undefined {
  if (standby === undefined) return undefined;
  const { member, pool } = standby.former ?? standby;
  return { member, pool, copy: standby.copy };
}

/** Returns the part of the condition `StandbyFresh` that names the last copy. */
export function describeStandbyCopy(standby: Standby | undefined, verb: 'had' | 'has' = 'has'): string {
  const { member = '', copy } = locateStandbyCopy(standby) ?? {};
  return `member ${member} ${verb} a copy of its disk from ${copy?.at ?? ''} (${describeCapture(copy?.capture)})`;
}

/** Returns the standby copy that a healing promoted on the instance's member, while that member still lists it as a copy. */
export function findPromotedStandbyCopy(instance: Instance): StandbySync | undefined {
  const { member, standby } = instance.status ?? {};
  return findHealing(instance)?.disk === 'Standby' && standby?.member === member ? standby?.copy : undefined;
}

export function isVolumeInStandbySync(round: StandbySync | undefined, { metadata }: StorageVolume): boolean {
  return round?.volumes?.some(({ uid }) => uid === metadata.uid) === true;
}

/** Returns until when the standby copy is recent enough for healing, or undefined if no other member has a copy. */
export function findFreshUntilMs({
  spec,
  status: { member, pid, standby } = {},
}: Instance): number | undefined {
  if (
    spec.standby === undefined ||
    standby?.copy === undefined ||
    locateStandbyCopy(standby)?.member === member
  )
    return undefined;
  // The last copy of a shutdown has all the data, however long the hosts stay off.
  if (standby.copy.shutdown !== undefined && pid === undefined) return Infinity;
  const { everySeconds, maxAgeSeconds = 2 * everySeconds + allowanceSeconds } = spec.standby;
  return Date.parse(standby.copy.at) + maxAgeSeconds * 1_000;
}

/** A standby copy has no volume of a shared pool, so a healing would combine disks of different times. */
export function describeUncopiedVolume(copy: Standby['copy']): string | undefined {
  const [name] = copy?.capture?.missingVolumes ?? [];
  return (
    name &&
    `volume ${name} is not in its standby copy, and would be newer than its other disks (keep all of them in local pools, or all in shared ones)`
  );
}
