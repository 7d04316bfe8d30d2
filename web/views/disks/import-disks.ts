import { diskEntry, snapshotEntry, specForImport } from '../../../src/api/formats/export-index.ts';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import type { Image } from '../../../src/api/generated/image.ts';
import { images, instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { StorageVolumeSpec } from '../../../src/api/generated/storage-volume.ts';
import { importerOf } from '../../../src/api/image/image-source.ts';
import { isIso, isoHeadBytes, isoMetadataBytes, wrapIso } from '../../../src/api/image/iso-image.ts';
import { exportedAnnotation } from '../../../src/api/storage/snapshot-content.ts';
import { describeError, request } from '../../api/request.ts';
import { create, mergePatch, waitUntilReady } from '../../api/write.ts';
import { refer, type Reference } from '../../model/kinds.ts';
import { nameSnapshotOf } from '../storage/take-snapshot.ts';
import { openExport } from './export-file.ts';
import { sendImage, type Content, type ShowProgress } from './send-image.ts';
import type { Instance, InstanceSpec } from '../../../src/api/generated/instance.ts';
import { withoutTakenAddresses } from '../../../src/api/instance/without-history.ts';
import { resourcePath } from '../../../src/api/resource.ts';

export interface Order {
  readonly file: File;
  readonly namespace: string;
  /** Empty: as in the file. */
  readonly name: string;
  readonly showProgress: ShowProgress;
}

const dayMs = 86_400_000;

/** A disk gets to a member as an image. That expires by itself, whatever becomes of this page, and goes once nothing needs it. */
async function withImage<T>(
  { namespace, showProgress }: Order,
  content: Content & Pick<Image['spec'], 'type'>,
  use: (image: Image) => Promise<T>,
): Promise<T> {
  const metadata = {
    name: `import-${crypto.randomUUID().slice(0, 8)}`,
    namespace,
    annotations: { [exportedAnnotation]: 'true' },
  };
  const image = await sendImage(
    metadata,
    { type: content.type, expiresAt: formatTimestamp(Date.now() + dayMs) },
    content,
    showProgress,
  );
  try {
    showProgress('Unpacking…');
    return await use(await waitUntilReady(images, image));
  } finally {
    const spec = { expiresAt: image.metadata.creationTimestamp };
    await mergePatch(images, image, { spec }).catch(() => undefined); // then it stays for a day
  }
}

async function makeVolume(order: Order, name: string, content: Content, spec: StorageVolumeSpec) {
  const metadata = { name, namespace: order.namespace };
  // A name that is taken should not cost an upload.
  await create(
    storageVolumes,
    { metadata, spec: { ...spec, from: { kind: 'Image', name } } },
    { isDryRun: true },
  );
  return withImage(order, content, async (image) => {
    const whole = {
      ...spec,
      member: importerOf(image),
      from: { kind: 'Image', name: image.metadata.name },
    } as const;
    return waitUntilReady(storageVolumes, await create(storageVolumes, { metadata, spec: whole }));
  });
}

export async function importIso(order: Order, pool: string): Promise<Reference> {
  const { file, name, namespace } = order;
  if (!isIso(new Uint8Array(await file.slice(0, isoHeadBytes).arrayBuffer())))
    throw new Error(`${file.name} is not an ISO image`);
  const { before, after } = wrapIso(file.size);
  await makeVolume(
    order,
    name,
    { blob: new Blob([...before, file, ...after]), metadataBytes: isoMetadataBytes },
    { pool, contentType: 'iso' },
  );
  return refer(storageVolumes, name, namespace);
}

/** Of all instances that the user may see. */
async function listOtherSpecs(namespace: string): Promise<readonly InstanceSpec[]> {
  const list = (place: { readonly namespace?: string }) =>
    request<{ items: Instance[] }>(resourcePath(instances, place));
  const { items } = await list({}).catch(() => list({ namespace }));
  return items.map(({ spec }) => spec);
}

/** An instance or a volume, with its snapshots. Each disk is checked by its digest. */
export async function importExport(order: Order): Promise<Reference> {
  const { instance, volume, disk, snapshots: taken, read } = await openExport(order.file);
  const metadata = { name: order.name || ((instance ?? volume)?.name ?? ''), namespace: order.namespace };
  const content = { ...disk, blob: read(diskEntry) };
  const makeInstance = async (exported: NonNullable<typeof instance>) => {
    const spec = withoutTakenAddresses(exported.spec, await listOtherSpecs(order.namespace));
    await create(instances, { metadata, spec: specForImport(spec, 'any') }, { isDryRun: true });
    return withImage(order, { ...content, type: spec.type }, async (image) =>
      waitUntilReady(
        instances,
        await create(instances, { metadata, spec: specForImport(spec, image.metadata.name) }),
      ),
    );
  };
  const { pool = '', contentType, shared, size, description, snapshots: schedule } = volume?.spec ?? {};
  const made = await (instance === undefined
    ? makeVolume(order, metadata.name, content, {
        pool,
        contentType,
        shared,
        size,
        description,
        snapshots: schedule,
      })
    : makeInstance(instance));
  const of = { kind: instance === undefined ? 'StorageVolume' : 'Instance', name: metadata.name } as const;
  for (const { name, expiresAt, description: note, ...one } of taken) {
    await withImage(
      order,
      { ...one, blob: read(snapshotEntry(name)), member: made.status?.member },
      async (image) => {
        const spec = { of, image: image.metadata.name, expiresAt, description: note };
        return waitUntilReady(
          snapshots,
          await create(snapshots, { metadata: { ...metadata, name: nameSnapshotOf(of, name) }, spec }),
        );
      },
    ).catch((cause: unknown) => {
      throw new Error(
        `${of.name} was imported, but snapshot ${name} and later ones were not: ${describeError(cause)}`,
        {
          cause,
        },
      );
    });
  }
  return refer(instance === undefined ? storageVolumes : instances, metadata.name, metadata.namespace);
}
