import { randomBytes } from 'node:crypto';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { nameVolumeSnapshot } from '../../../api/storage/snapshot-source.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { diskEntry } from '../../../api/formats/export-index.ts';
import { listSnapshots } from '../../instances/snapshot-access.ts';
import type { SizeFlags } from '../../program/flags.ts';
import { takeSnapshotOf } from '../../instances/take-snapshot.ts';
import { UsageError } from '../../usage-error.ts';
import { resolveOutputFile } from '../../output-file.ts';
import {
  getVolume,
  makeVolume,
  requireMade,
  requirePlace,
  waitForVolume,
  type TargetFlags,
} from '../../volume-access.ts';
import { writeExport } from '../instance/instance-export.ts';
import {
  bringSnapshot,
  explainHalfImport,
  keepIfExpired,
  openExport,
  readIndex,
  withImage,
} from '../instance/instance-import.ts';
import { indexIso, openIso } from '../../export/iso-export.ts';

export async function exportVolume(
  connection: ClusterConnection,
  pool: string,
  name: string,
  file = `${name}.tar`,
  flags: TargetFlags & { readonly volumeOnly?: boolean },
): Promise<void> {
  const volume = await getVolume(connection, pool, name, flags);
  await writeExport(connection, await resolveOutputFile(file), {
    subject: { volume: { name, spec: volume.spec } },
    known: flags.volumeOnly === true ? [] : await listSnapshots(connection, volume),
    now: await takePassing(connection, volume, 'export'),
  });
}

/** Its member checks each part by its digest. */
export async function importVolume(
  connection: ClusterConnection,
  pool: string,
  file: string,
  given: string | undefined,
  {
    target,
    type = /\.iso$/i.test(file) ? 'iso' : 'backup',
    ...flags
  }: SizeFlags & TargetFlags & { readonly type?: string },
): Promise<void> {
  await using archive = await (type === 'iso' ? openIso(file) : openExport(file));
  const { volume, disk, snapshots } = await (type === 'iso'
    ? indexIso(archive, file, pool)
    : readIndex(archive, file));
  if (volume === undefined) throw new UsageError(`${file} contains an instance; use "muster import"`);
  await requirePlace(connection, pool, target);
  const name = given ?? volume.name;
  const { contentType, shared, size, description, snapshots: schedule } = volume.spec;
  const { metadata, spec } = await withImage(
    connection,
    { archive, entry: diskEntry, disk, member: target },
    async (image, member) => {
      const from = { kind: 'Image', name: image } as const;
      const made = await makeVolume(connection, name, {
        pool,
        member,
        from,
        size: flags.size === false ? undefined : size,
        contentType,
        shared,
        description,
        snapshots: schedule,
      });
      return waitForVolume(connection, made).catch((error: unknown) => explainHalfImport(error, snapshots));
    },
  );
  const { member } = spec;
  const of = { kind: 'StorageVolume', name: metadata.name } as const;
  for (const one of snapshots)
    await bringSnapshot(
      connection,
      archive,
      { of, name: nameVolumeSnapshot(of.name, one.name), member },
      keepIfExpired(one),
    );
  console.error(`Volume ${name} imported on ${member ?? 'its member'} with ${snapshots.length} snapshots`);
}

/** It expires, in case this program does not live to delete it. */
function takePassing(
  connection: ClusterConnection,
  volume: StorageVolume,
  purpose: string,
): Promise<Snapshot> {
  requireMade(volume);
  const { name } = volume.metadata;
  const passing = nameVolumeSnapshot(name, `${purpose}-${randomBytes(3).toString('hex')}`);
  return takeSnapshotOf(connection, { of: { kind: 'StorageVolume', name }, name: passing, expiry: '1d' });
}
