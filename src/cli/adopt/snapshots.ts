import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf, SnapshotSpec } from '../../api/generated/snapshot.ts';
import { nameSnapshot } from '../../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../api/storage/snapshot-source.ts';
import { systemClock } from '../../base/clock.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { adaptImportedSnapshots, type AdaptedSnapshot } from '../import/adapt-imported-snapshots.ts';
import { waitForSnapshot } from '../instance/shared/snapshot-access.ts';
import type { LxdSnapshot } from '../../lxd/lxd-objects.ts';
import { pathOf } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk } from './plan.ts';
import { waitWithTimeout } from '../shared/wait-with-timeout.ts';

export type MissingSnapshot = AdaptedSnapshot & { readonly original: LxdSnapshot };

/** Returns the original's snapshots that have not been copied yet, oldest first. */
export async function listMissingSnapshots(
  adoption: Adoption,
  disk: Disk,
): Promise<readonly MissingSnapshot[]> {
  const { api, clusterApi, signal } = adoption;
  const listed =
    (await api.get<LxdSnapshot[] | null>(pathOf(disk, '/snapshots', 'recursion=1'), signal)) ?? [];
  const originals = listed.map((one) => ({ ...one, name: one.name.replace(/^.*\//s, '') }));
  const missing = [];
  for (const [index, fitted] of adaptImportedSnapshots(originals, systemClock.now()).snapshots.entries()) {
    const named = nameSnapshotOf(disk, fitted.name);
    const known = await clusterApi.get(snapshots, named, signal);
    const original = originals[index] ?? { name: '' };
    // Handle the Snapshots that a killed run left. Delete one that awaits an export, which would never finish. Wait for any
    // other, because the disk must not change while it is pending.
    if (known?.spec.image !== undefined && known.status?.takenAt === undefined)
      await clusterApi.delete(snapshots, named, {}, signal);
    else if (known !== undefined) {
      await waitUntilTaken(adoption, known);
      continue;
    }
    if (fitted.name !== fitted.was)
      console.error(sanitizeLine(`snapshot ${fitted.was} becomes ${named.name}`));
    if ('stateful' in original && original.stateful === true)
      console.error(`${named.name} is adopted without its memory state`);
    missing.push({ ...fitted, original });
  }
  return missing;
}

export function snapshotOf(disk: Disk): SnapshotOf {
  return { kind: isInstance(disk) ? 'Instance' : 'StorageVolume', name: disk.object.metadata.name };
}

export function nameSnapshotOf(disk: Disk, snapshot: string): { name: string; namespace: string } {
  const { name, namespace = '' } = disk.object.metadata;
  return {
    namespace,
    name: isInstance(disk) ? nameSnapshot({ instance: name, snapshot }) : nameVolumeSnapshot(name, snapshot),
  };
}

/** Takes a snapshot of the adopted disk in its current state. */
export async function snapshotAdoptedDisk(
  adoption: Adoption,
  disk: Disk,
  {
    name,
    description,
    expiresAt,
  }: Pick<SnapshotSpec, 'description' | 'expiresAt'> & { readonly name: string },
): Promise<void> {
  const { apiVersion, kind } = snapshots;
  const wanted = {
    apiVersion,
    kind,
    metadata: nameSnapshotOf(disk, name),
    spec: { of: snapshotOf(disk), description, expiresAt, withVolumes: false },
  };
  await waitUntilTaken(adoption, await adoption.clusterApi.create(snapshots, wanted, adoption.signal));
}

function waitUntilTaken(adoption: Adoption, snapshot: Snapshot): Promise<void> {
  return waitWithTimeout(adoption, 'copy', `snapshot ${snapshot.metadata.name}`, (bounded) =>
    waitForSnapshot(bounded, snapshot),
  );
}
