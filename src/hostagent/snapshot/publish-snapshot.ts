import { machine } from 'node:os';
import { Readable } from 'node:stream';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { formatKey } from '../../api/resource.ts';
import { idCountProperty } from '../../api/storage/snapshot-content.ts';
import type { Informer } from '../../runtime/informer.ts';
import { HostError } from '../exec/host-error.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';
import type { SnapshotRef } from '../storage/driver.ts';
import { buildMetadataTarball } from '../image/build-metadata-tarball.ts';
import type { ImageSource } from '../image/import-image.ts';
import type { ImageTemplateStore } from '../image/template/image-template-store.ts';
import type { ImageParts } from '../image/unified/unify-image.ts';
import { withLxdNames } from '../../api/formats/lxd-name.ts';

export interface PublishDeps {
  readonly snapshots: Pick<Informer<Snapshot>, 'get'>;
  readonly instances: Pick<Informer<Instance>, 'get'>;
  readonly images: Pick<Informer<Image>, 'get'>;
  readonly records: Pick<InstanceRecords, 'get'>;
  readonly disks: Pick<InstanceDisks, 'packSnapshot'>;
  readonly templates: Pick<ImageTemplateStore, 'find'>;
}

export interface SnapshotContent extends ImageSource {
  /** The start of the content. */
  readonly metadata: Buffer;
  readonly place: SnapshotRef;
}

/** Creates an image source from a snapshot on this host, as two files: the metadata and the root file system. See also `UnifyImage`. */
export async function publishSnapshot(
  deps: PublishDeps,
  namespace: string,
  name: string,
  idCount?: number,
): Promise<SnapshotContent & ImageParts> {
  const snapshot = deps.snapshots.get(formatKey({ namespace, name }));
  if (snapshot?.spec.of.kind === 'StorageVolume') {
    throw new HostError(
      'NotSupported',
      `creating an image from snapshot ${name}: it is a snapshot of a volume, not of an instance`,
    );
  }
  const place = snapshot && locateSnapshot(snapshot);
  const record = place && (await deps.records.get(place.volume));
  const takenAt = snapshot?.status?.takenAt;
  if (
    snapshot === undefined ||
    place === undefined ||
    takenAt === undefined ||
    typeof record !== 'object' ||
    record.disk === undefined
  ) {
    throw new HostError(
      'NotSupported',
      `creating an image from snapshot ${name}: it has not been taken, or is not on this member`,
    );
  }
  const { imageDigest, pool } = record.disk;
  const instance = deps.instances.get(formatKey({ namespace, name: snapshot.spec.of.name }));
  // This assumes that the instance still has the operating system of its Image.
  const origin = deps.images.get(formatKey({ namespace, name: instance?.spec.image ?? '' }));
  const { digest, properties } = origin?.status ?? {};
  const { [idCountProperty]: _idCount, ...inherited } = properties ?? {};
  const own = idCount === undefined ? {} : { [idCountProperty]: `${idCount}` };
  const metadata = buildMetadataTarball({
    architecture: machine(),
    createdAtMs: Date.parse(takenAt),
    properties: { ...inherited, ...own, description: `Made from ${withLxdNames(name)}` },
    templates: (await deps.templates.find(imageDigest)) ?? (await deps.templates.find(digest)),
  });
  return {
    description: `snapshot ${name}`,
    metadata,
    place,
    metadataBytes: metadata.length,
    isMachine: instance?.spec.type === 'virtual-machine',
    packFiles: (signal) => deps.disks.packSnapshot(pool, place, signal, 'stable'),
    async open(signal) {
      const rootfs = await deps.disks.packSnapshot(pool, place, signal);
      async function* read(): AsyncGenerator<Buffer> {
        yield metadata;
        yield* rootfs as AsyncIterable<Buffer>;
      }
      return Readable.from(read(), { objectMode: false });
    },
  };
}
