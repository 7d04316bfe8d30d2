import { apiError } from '../api/api-error.ts';
import { combineCaptures } from '../api/capture/consistency.ts';
import { listCapturedVolumes, retargetVolumeDevices } from '../api/capture/with-volumes.ts';
import { copyLabelsAndAnnotations } from '../api/copy-labels-and-annotations.ts';
import { type ExportIndex, type ExportedVolume, volumeEntry } from '../api/formats/export-index.ts';
import { profiles, snapshots, storageVolumes } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { expandWithExistingProfiles } from '../api/instance/expand-instance.ts';
import { type Client, isReady, listAll, read, waitUnlessFailing } from '../restore/client.ts';
import { exportDisk } from './export-disk.ts';

/** Yields the volumes of an instance's snapshot, and returns their part of the index. */
export async function* exportVolumes(
  client: Client,
  { instance }: Pick<ExportIndex, 'instance'>,
  snapshot: Snapshot,
  spoolDirectory: string,
): AsyncGenerator<Buffer, Pick<ExportIndex, 'capture' | 'instance' | 'volumes'>> {
  if (instance === undefined) throw apiError('BadRequest', 'only an instance has volumes');
  // Everything is read before the first chunk, after which an error has no message.
  const known = await listAll(client, profiles, { namespace: client.namespace });
  const parts = new Map<StorageVolume, Snapshot>();
  for (const { name, snapshot: partName } of listCapturedVolumes(snapshot)) {
    const volume = await read(client, storageVolumes, name);
    const part = await read(client, snapshots, partName);
    if (volume === undefined || part === undefined)
      throw apiError('Conflict', `the snapshot of volume ${name} was deleted`);
    parts.set(volume, await waitUnlessFailing(client, snapshots, part, isReady));
  }
  const volumes: ExportedVolume[] = [];
  for (const [{ metadata, spec }, part] of parts) {
    const { disk } = yield* exportDisk(client, part, volumeEntry(volumes.length), spoolDirectory);
    volumes.push({ name: metadata.name, spec, ...copyLabelsAndAnnotations(metadata), ...disk });
  }
  // The spec gets the devices that profiles attach the volumes with, because the importer may lack those profiles.
  const { devices } = expandWithExistingProfiles(instance, (name) =>
    known.find(({ metadata }) => metadata.name === name),
  );
  const attached = retargetVolumeDevices(devices, new Map(volumes.map(({ name }) => [name, name])));
  const spec = { ...instance.spec, devices: { ...instance.spec.devices, ...attached } };
  return { instance: { ...instance, spec }, volumes, capture: combineCaptures([snapshot.status?.capture]) };
}
