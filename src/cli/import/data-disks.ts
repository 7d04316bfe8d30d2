import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { mebibyte } from '../../base/sizes.ts';
import { UsageError } from '../../base/usage-error.ts';
import { getInstance } from '../instance/shared/instance-access.ts';
import { listIfAllowed } from '../instance/shared/require-existing.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { waitForVolume } from '../volume/volume-access.ts';
import type { DataDisk } from './backup.ts';
import type { FindDisk } from './read-backup.ts';
import { cleanupMs, rollBackImportedObject } from './roll-back-imported-object.ts';
import { upload } from './upload.ts';

/** A VM has 32 positions for attached disks. */
const maxDataDisks = 32;

/** A block volume for one of a VM's further disks. */
export interface PlannedVolume {
  readonly device: string;
  readonly key: DataDisk['key'];
  readonly volume: StorageVolume;
}

/** Plans a volume for each disk, in the pool of the root disk. The cluster validates each before any disk is read. */
export async function planDataDisks(
  connection: ClusterConnection,
  instance: Instance,
  disks: readonly DataDisk[],
): Promise<readonly PlannedVolume[]> {
  if (disks.length === 0) return [];
  if (disks.length > maxDataDisks)
    throw new UsageError(
      `the VM has ${disks.length} further disks, and at most ${maxDataDisks} can be attached`,
    );
  const { clusterApi, namespace, signal } = connection;
  const known = await listIfAllowed(connection, profiles, namespace);
  const { devices } = expandWithExistingProfiles(instance, (name) =>
    known?.find(({ metadata }) => metadata.name === name),
  );
  const pool = devices.values().find(({ disk }) => disk?.path === '/')?.disk?.pool;
  if (pool === undefined) throw new UsageError('choose the pool for the disks of the VM with --storage');
  const planned = disks.map(({ key, bytes }, index) => {
    // Disks are attached in the order of their device names.
    const device = `disk${String(index + 2).padStart(String(disks.length + 1).length, '0')}`;
    const metadata = { name: `${instance.metadata.name.slice(0, 56)}-${device}`, namespace };
    const spec = { pool, contentType: 'block', size: `${Math.ceil(bytes / mebibyte)}MiB` } as const;
    const { apiVersion, kind } = storageVolumes;
    return { device, key, volume: { apiVersion, kind, metadata, spec } };
  });
  for (const { device, volume } of planned) {
    const { name } = volume.metadata;
    if (devices.has(device)) throw new UsageError(`the device name ${device} is needed for a disk of the VM`);
    if ((await clusterApi.get(storageVolumes, volume.metadata, signal)) !== undefined)
      throw new UsageError(`volume "${name}" already exists; import the VM under another name`);
    const options = { fieldManager: 'muster', isForced: false, isDryRun: true };
    await clusterApi.apply(storageVolumes, volume, options, signal);
    console.error(`Its ${device} becomes the volume ${name} (${volume.spec.size})`);
  }
  return planned;
}

/**
 * Creates the volumes on the member of the imported VM, and attaches them. If one fails, the VM is deleted too, because
 * it would otherwise start without a part of its data.
 */
export async function attachDataDisks(
  connection: ClusterConnection,
  name: string,
  planned: readonly PlannedVolume[],
  findDisk: FindDisk,
): Promise<void> {
  if (planned.length === 0) return;
  const { clusterApi, namespace, signal } = connection;
  const created: string[] = [];
  // The UID protects another instance that takes the name during the upload.
  const {
    metadata: { uid = '' },
    status: { member } = {},
  } = await getInstance({ ...connection, signal: AbortSignal.timeout(cleanupMs) }, name);
  try {
    for (const { key, volume } of planned) {
      const subject = { name: volume.metadata.name, spec: volume.spec };
      if (key === undefined) {
        const empty = await clusterApi.create(
          storageVolumes,
          { ...volume, spec: { ...volume.spec, member } },
          signal,
        );
        created.push(subject.name);
        await waitForVolume(connection, empty);
        continue;
      }
      const disks = { disk: await findDisk(key), snapshots: [] };
      await upload(connection, { volume: subject }, disks, { target: member, isAtomic: true, isQuiet: true });
      created.push(subject.name);
    }
    const devices = Object.fromEntries(
      planned.map(({ device, volume }) => [device, { type: 'disk', disk: { volume: volume.metadata.name } }]),
    );
    await clusterApi.mergePatch(
      instances,
      { name, namespace },
      { metadata: { uid }, spec: { devices } },
      {},
      signal,
    );
  } catch (cause) {
    await rollBackImportedObject(connection, instances, name, { uid });
    for (const volume of created) await rollBackImportedObject(connection, storageVolumes, volume);
    throw new Error(`importing the further disks of ${name}, which has been deleted again`, { cause });
  }
}
