import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { isTrue } from '../../../api/conditions.ts';
import type { InstanceSpec } from '../../../api/generated/instance.ts';
import type { Image } from '../../../api/generated/image.ts';
import { images, instances, snapshots } from '../../../api/generated/resources.ts';
import type { SnapshotOf } from '../../../api/generated/snapshot.ts';
import { exportedAnnotation } from '../../../api/storage/snapshot-content.ts';
import { nameSnapshot } from '../../../api/storage/snapshot-names.ts';
import { systemClock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { openArchive, type ArchiveReader } from '../../export/archive.ts';
import {
  diskEntry,
  indexEntry,
  parseIndex,
  snapshotEntry,
  specForImport,
  type ExportedSnapshot,
  type ExportIndex,
} from '../../../api/formats/export-index.ts';
import { sendImage, type SentImage } from '../../images/send-image.ts';
import { fitExpiry } from '../../import/fit-snapshots.ts';
import { showText } from '../../../base/tar/entry.ts';
import { choosePlace, type PlaceFlags } from '../../instances/choose-place.ts';
import { classifyProgress } from '../../../api/instance/instance-progress.ts';
import { withoutTakenAddresses } from '../../../api/instance/without-history.ts';
import { listIfAllowed } from '../../instances/require-existing.ts';
import { waitForSnapshot } from '../../instances/snapshot-access.ts';
import { waitForInstance } from '../../instances/wait-for-instance.ts';
import { waitAtMost } from '../../wait-at-most.ts';
import type { SizeFlags } from '../../program/flags.ts';
import { UsageError } from '../../usage-error.ts';
import { applyOverrides, type OverrideFlags } from '../../instances/override-spec.ts';

/** Makes an instance with its snapshots from what `muster export` has written; each disk is checked by its digest. */
export async function importInstance(
  connection: ClusterConnection,
  file: string,
  given: string | undefined,
  flags: OverrideFlags & PlaceFlags & SizeFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  await using archive = await openExport(file);
  const { instance, ...index } = await readIndex(archive, file);
  if (instance === undefined) throw new UsageError(`${file} contains a volume; use "muster volume import"`);
  const name = given ?? instance.name;
  await requireFreeName(connection, name);
  const { apiVersion, kind } = instances;
  const head = { apiVersion, kind, metadata: { name, namespace } };
  const changed = await applyOverrides(connection, await withFreeAddresses(connection, instance.spec), flags);
  const where = await choosePlace(connection, { ...head, spec: changed }, flags);
  const created = await withImage(
    connection,
    {
      archive,
      entry: diskEntry,
      disk: index.disk,
      type: instance.spec.type,
      member: where.placement?.member,
    },
    async (image) => {
      const spec = { ...specForImport(changed, image), ...where };
      const wanted = { ...head, spec: flags.size === false ? withoutRootSize(spec) : spec };
      const made = await clusterApi.create(instances, wanted, signal);
      return waitForInstance(connection, made, { evaluate: classifyProgress, done: 'is created' }).catch(
        (error: unknown) => explainHalfImport(error, index.snapshots),
      );
    },
  );
  if (created === undefined) throw new Error(`${name} was deleted during the import`);
  for (const one of index.snapshots) {
    const place = {
      of: { kind: 'Instance', name },
      name: nameSnapshot({ instance: name, snapshot: one.name }),
      member: created.status?.member,
    } as const;
    await bringSnapshot(connection, archive, place, keepIfExpired(one));
  }
  console.error(
    `Instance ${name} imported with ${index.snapshots.length} snapshots; "muster start ${name}" starts it`,
  );
}

export async function requireFreeName(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
): Promise<void> {
  if ((await clusterApi.get(instances, { name, namespace }, signal)) !== undefined)
    throw new UsageError(`instance "${name}" already exists; give another name after the file`);
}

/** A tenant sees only its own namespace; a conflict with another one is reported by the condition `Resolved`. */
export async function withFreeAddresses(
  connection: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  spec: InstanceSpec,
): Promise<InstanceSpec> {
  const { clusterApi, namespace, signal } = connection;
  const others = await clusterApi.list(instances, {}, signal).then(
    ({ items }) => items,
    () => listIfAllowed(connection, instances, namespace),
  );
  const free = withoutTakenAddresses(spec, others?.map((other) => other.spec) ?? []);
  for (const [name, device] of Object.entries(spec.devices ?? {})) {
    if (!isDeepStrictEqual(device, free.devices?.[name]))
      console.error(`NIC ${name} gets new addresses, because another instance has the addresses in the file`);
  }
  return free;
}

export function withoutRootSize(spec: InstanceSpec): InstanceSpec {
  const changed = structuredClone(spec);
  for (const { disk } of Object.values(changed.devices ?? {})) if (disk?.path === '/') delete disk.size;
  return changed;
}

/** What was made goes on by itself once it can, but only this program brings its snapshots. */
export function explainHalfImport(error: unknown, known: readonly ExportedSnapshot[]): never {
  if (known.length === 0) throw error;
  throw new Error(
    `${describeError(error)}; its snapshots were not imported: to get them, delete it and import it again`,
  );
}

export function openExport(file: string): Promise<ArchiveReader> {
  return openArchive(file).catch((cause: unknown) => {
    throw new UsageError(`cannot read ${file}`, { cause });
  });
}

export async function readIndex(archive: ArchiveReader, file: string): Promise<ExportIndex> {
  if (archive.names.includes(indexEntry)) return parseIndex(await text(archive.read(indexEntry)));
  throw new UsageError(
    `${file} is not an export of an instance or a volume; for an image, use "muster image import"`,
  );
}

export function keepIfExpired(snapshot: ExportedSnapshot): ExportedSnapshot {
  const { expiresAt, note } = fitExpiry(snapshot.name, snapshot.expiresAt, systemClock.now());
  if (note !== undefined) console.error(showText(note));
  return { ...snapshot, expiresAt };
}

export async function bringSnapshot(
  connection: ClusterConnection,
  archive: Tree['archive'],
  {
    of,
    name,
    member,
  }: { readonly of: SnapshotOf; readonly name: string; readonly member: string | undefined },
  snapshot: Omit<ExportedSnapshot, 'metadataBytes'> & Tree['disk'],
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { name: short, expiresAt, description } = snapshot;
  const tree = { archive, entry: snapshotEntry(short), disk: snapshot, member };
  await withImage(connection, tree, async (image) => {
    const { apiVersion, kind } = snapshots;
    const spec = { of, image, expiresAt, description };
    const wanted = { apiVersion, kind, metadata: { name, namespace }, spec };
    const created = await clusterApi.create(snapshots, wanted, signal);
    await waitAtMost(connection, 'copy', `snapshot ${name}`, (bounded) => waitForSnapshot(bounded, created));
  });
}

export interface Tree extends Pick<SentImage, 'type'> {
  readonly archive: Pick<ArchiveReader, 'read'>;
  readonly entry: string;
  readonly disk: Pick<SentImage, 'digest' | 'metadataBytes'>;
  /** The member that stores the tree. The default is any member. */
  readonly member?: string | undefined;
}

/** What is made from the image keeps it as long as it has to. */
export async function withImage<T>(
  connection: ClusterConnection,
  { archive, entry, disk, member, type }: Tree,
  use: (image: string, member: string | undefined) => Promise<T>,
): Promise<T> {
  const { clusterApi, namespace, signal } = connection;
  const name = `import-${randomBytes(4).toString('hex')}`;
  const open = (): Readable => Readable.from(archive.read(entry), { objectMode: false });
  const annotations = { [exportedAnnotation]: 'true' };
  const holder = await sendImage(connection, name, { ...disk, annotations, open, file: name, member, type });
  let hasFailed = true;
  try {
    const result = await use(name, holder);
    hasFailed = false;
    return result;
  } finally {
    const image = await clusterApi.get(images, { name, namespace }, signal);
    if (image !== undefined && entry === diskEntry && isStillNeeded(image, hasFailed)) {
      // It stays in service until nothing refers to it.
      const spec = { expiresAt: image.metadata.creationTimestamp };
      await clusterApi.mergePatch(images, { name, namespace }, { spec }, {}, signal);
    } else await clusterApi.delete(images, { name, namespace }, {}, signal);
  }
}

/** Copies and moves need its templates on other members, and a blocked instance cannot start from an image that is being deleted. */
function isStillNeeded({ status }: Image, hasFailed: boolean): boolean {
  return status?.templates !== undefined || (hasFailed && isTrue(status, 'InUse'));
}
