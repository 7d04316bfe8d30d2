import { machine } from 'node:os';
import { join } from 'node:path';
import { images, instances } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { HostError } from '../exec/host-error.ts';
import type { Host } from '../host/host.ts';
import { buildMetadataTarball } from '../image/build-metadata-tarball.ts';
import { publishSnapshot, type SnapshotContent } from './publish-snapshot.ts';
import { createImageTemplateStore } from '../image/template/image-template-store.ts';
import type { InstanceRecord } from '../storage/instance-records.ts';
import { createRecordStore } from '../shared/record-store.ts';
import type { ArchiveMode } from '../storage/driver.ts';
import { findVolumePool } from '../host/find-volume-pool.ts';
import { locatePool } from '../storage/locate-pool.ts';
import type { PoolRecord } from '../storage/pool-agent.ts';
import { readOffer } from '../storage/transfer/volume-transfer.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';

/** Opens a local snapshot as the API serves it: as an image that can be imported anywhere. */
export async function openSnapshotContent(
  { imageStore, places, storage }: Pick<Host, 'imageStore' | 'places' | 'storage'>,
  clusterApi: Pick<ClusterApi, 'get'>,
  { snapshot, packing }: { readonly snapshot: Snapshot; readonly packing: ArchiveMode },
  signal: AbortSignal,
): Promise<SnapshotContent & { readonly idCount?: number | undefined }> {
  if (snapshot.spec.of.kind === 'StorageVolume')
    return openVolumeContent({ places, storage }, snapshot, packing);
  const pools = createRecordStore<PoolRecord>(join(places.records, 'pools'));
  const records = createRecordStore<InstanceRecord>(join(places.records, 'instances'));
  const { namespace = 'default', name } = snapshot.metadata;
  const instance = await clusterApi.get(instances, { namespace, name: snapshot.spec.of.name }, signal);
  const image =
    instance?.spec.image === undefined
      ? undefined
      : await clusterApi.get(images, { namespace, name: instance.spec.image }, signal);
  const disks = {
    async packSnapshot(pool: string, place: Parameters<PackSnapshot>[1], until: AbortSignal) {
      const record = await pools.get(pool);
      const found = record && locatePool(storage, pool, record);
      if (found?.driver.pack === undefined)
        throw new HostError('NotFound', `packing a snapshot: pool ${pool} is not on this member`);
      return found.driver.pack(found.pool, place, until, packing);
    },
  };
  const deps = {
    snapshots: { get: () => snapshot },
    instances: { get: () => instance },
    images: { get: () => image },
    records,
    disks,
    templates: createImageTemplateStore(imageStore, places.records),
  };
  const readIdCount = async (): Promise<number | undefined> => {
    const { volume } = locateSnapshot(snapshot) ?? {};
    if (volume === undefined || instance?.spec.type === 'virtual-machine') return undefined;
    const { pool = '' } = (await records.get(volume))?.disk ?? {};
    const record = pool === '' ? undefined : await pools.get(pool);
    const found = record && locatePool(storage, pool, record);
    if (found?.driver.pack === undefined) return undefined;
    const offer = await readOffer(
      (call, until, input) => found.driver.send(found.pool, { volume, call, input }, until),
      signal,
    );
    return offer.idCount;
  };
  // Read from the disk, because the spec may now request fewer IDs than the files use.
  const idCount = await readIdCount();
  return { ...(await publishSnapshot(deps, namespace, name, idCount)), idCount };
}

type PackSnapshot = NonNullable<Host['storage']['dir']['pack']>;

async function openVolumeContent(
  host: Pick<Host, 'places' | 'storage'>,
  snapshot: Snapshot,
  packing: ArchiveMode,
): Promise<SnapshotContent> {
  const description = `snapshot ${snapshot.metadata.name}`;
  const place = locateSnapshot(snapshot);
  if (place === undefined) throw new HostError('NotFound', `packing ${description}: it has not been taken`);
  const {
    driver: { pack },
    pool,
  } = await findVolumePool(host, place.volume);
  if (pack === undefined)
    throw new HostError('NotSupported', `packing ${description}: pool ${pool.name} has no files to pack`);
  const createdAtMs = Date.parse(snapshot.status?.takenAt ?? '');
  const metadata = buildMetadataTarball({
    architecture: machine(),
    createdAtMs,
    properties: { description },
  });
  return {
    description,
    metadata,
    place,
    metadataBytes: metadata.length,
    async open(signal) {
      const files = await pack(pool, place, signal, packing);
      files.unshift(metadata);
      return files;
    },
  };
}
