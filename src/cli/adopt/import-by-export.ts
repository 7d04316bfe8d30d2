import { randomBytes } from 'node:crypto';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { images, snapshots } from '../../api/generated/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { releaseImage, stageDisk, uploadDisk } from '../../restore/apply/stage-disk.ts';
import { listCreatedOrClaimedObjects, startJob } from '../../restore/restore-job.ts';
import type { AdaptedSnapshot } from '../import/adapt-imported-snapshots.ts';
import { openBackup } from '../import/open-backup.ts';
import { readBackup } from '../import/read-backup.ts';
import { openSpool } from '../import/scratch-file.ts';
import { waitForSnapshot } from '../instance/shared/snapshot-access.ts';
import { toExportClient } from '../shared/export-routes.ts';
import { waitWithTimeout } from '../shared/wait-with-timeout.ts';
import { waitWithProgress } from '../shared/wait-until-ready.ts';
import { formatSourceDiskName } from './choose-groups.ts';
import { download } from './download.ts';
import { findAdoptedObject, resourceOf } from './new-side.ts';
import { pathOf } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk } from './plan.ts';
import { nameSnapshotOf, snapshotOf } from './snapshots.ts';

// The expiry, after which the daemon deletes the leftovers of a killed run.
const keptMs = 24 * 3_600_000;
/** The snapshot name that stands for the instance's current disk in an export. */
const present = '';

/** Imports the missing snapshots from a single export of the original. */
export function importSnapshotsByExport(
  adoption: Adoption,
  disk: Disk,
  missing: readonly AdaptedSnapshot[],
): Promise<void> {
  return missing.length === 0 ? Promise.resolve() : bring(adoption, disk, missing);
}

/** Imports the disk as a snapshot and then restores it, so that the disk is unchanged until all data has arrived. */
export async function importDiskByExport(adoption: Adoption, disk: Disk): Promise<void> {
  const { clusterApi, signal } = adoption;
  const name = `adoption-${randomBytes(3).toString('hex')}`;
  const named = nameSnapshotOf(disk, name);
  const expiresAt = formatTimestamp(systemClock.now() + keptMs);
  await bring(adoption, disk, [{ was: present, name, description: 'Import in progress.', expiresAt }]);
  const patch = (restore: object | null) =>
    clusterApi.mergePatch(resourceOf(disk), disk.object.metadata, { spec: { restore } }, {}, signal);
  const asked = await patch({ snapshot: named.name });
  await waitWithTimeout(adoption, 'copy', `the disk of ${asked.metadata.name}`, (bounded) =>
    waitWithProgress(
      bounded,
      resourceOf(disk),
      asked,
      ({ status }) => status?.restored?.snapshot === named.name,
    ),
  );
  await patch(null);
  await clusterApi.delete(snapshots, named, {}, signal);
}

async function bring(adoption: Adoption, disk: Disk, wanted: readonly AdaptedSnapshot[]): Promise<void> {
  const { clusterApi, signal } = adoption;
  const connection = { ...adoption, namespace: disk.object.metadata.namespace ?? '' };
  await using exported = await fetchExport(
    adoption,
    disk,
    wanted.every(({ was }) => was === present),
  );
  const backup = await openBackup(
    { file: `/proc/self/fd/${exported.fd}`, signal },
    isInstance(disk) ? 'instance' : 'volume',
  );
  if (backup === undefined)
    throw new Error(`the export of ${formatSourceDiskName(disk)} is not a valid archive`);
  await using spool = await openSpool();
  const findDisk = await readBackup(connection, backup, `the export of ${formatSourceDiskName(disk)}`, spool);
  const member = (await findAdoptedObject(adoption, disk))?.status?.member;
  const client = toExportClient(connection);
  for (const { was, name, expiresAt, description } of wanted) {
    const { described, read } = await findDisk(was);
    const job = startJob(client, 'import');
    try {
      const image = await stageDisk(job, described, member, (empty) =>
        uploadDisk(client, empty, described.metadataBytes, read()),
      );
      const { apiVersion, kind } = snapshots;
      const metadata = nameSnapshotOf(disk, name);
      const spec = { of: snapshotOf(disk), image: image.metadata.name, expiresAt, description };
      const created = await clusterApi.create(snapshots, { apiVersion, kind, metadata, spec }, signal);
      await waitWithTimeout(connection, 'copy', `snapshot ${metadata.name}`, (bounded) =>
        waitForSnapshot(bounded, created),
      );
    } finally {
      // Errors are ignored, because the Image expires anyway.
      for (const image of await listCreatedOrClaimedObjects(job, images).catch(() => []))
        await releaseImage(job, image);
    }
  }
}

async function fetchExport(adoption: Adoption, disk: Disk, isAlone: boolean) {
  const { api, lasting, signal } = adoption;
  const name = `muster-${randomBytes(3).toString('hex')}`;
  const isSparse = isInstance(disk)
    ? disk.object.spec.type === 'virtual-machine'
    : disk.object.spec.contentType === 'block';
  const order = {
    name,
    expires_at: formatTimestamp(systemClock.now() + keptMs),
    compression_algorithm: isSparse || !isAlone ? 'gzip' : 'none',
    [isInstance(disk) ? 'instance_only' : 'volume_only']: isAlone,
  };
  console.error(`${formatSourceDiskName(disk)}: exporting ${isAlone ? 'its disk' : 'its snapshots'}`);
  await api.change('POST', pathOf(disk, '/backups'), order, signal);
  try {
    return await download(await api.open(pathOf(disk, `/backups/${name}/export`), signal));
  } finally {
    await api.change('DELETE', pathOf(disk, `/backups/${name}`), {}, lasting).catch(() => undefined); // a leftover backup expires
  }
}
