import {
  buildIndex,
  diskEntry,
  indexEntry,
  listDisks,
  maxIndexBytes,
  maxSnapshots,
  parseIndex,
  volumeEntry,
  isExportEntry,
} from '../../api/formats/export-index.ts';
import type { Image } from '../../api/generated/image.ts';
import { importingMemberOf } from '../../api/image/image-source.ts';
import { describeError } from '../../base/describe-error.ts';
import { createByteReader, readSome, type ByteReader } from '../../base/tar/byte-reader.ts';
import { readText, printableEntryName, type Entry } from '../../base/tar/entry.ts';
import {
  malformedArchiveError,
  paddedBytes,
  readTarHeader,
  tarBlockBytes,
  tarEnd,
} from '../../base/tar/header.ts';
import { readEntries } from '../../base/tar/read-entries.ts';
import { releaseImage, stageDisk, uploadDisk, type UploadImageContent } from '../apply/stage-disk.ts';
import { planImport, requireFreeName, type ImportRequest, type ImportPlan } from '../plan/plan-import.ts';
import { isInstance, type RestorePlan } from '../plan/restore-plan.ts';
import type { RestoreJob } from '../restore-job.ts';
import { isoMetadata, wrapIso } from './iso-disk.ts';

export interface Upload {
  readonly content: AsyncIterable<Buffer>;
  /** The member that stores the disks that precede the index in the archive, unless the import names a target member. */
  readonly member?: string;
  /** The content is an ISO image of this size, not an export. */
  readonly isoBytes?: number | undefined;
}

interface Received {
  readonly plan: ImportPlan;
  /** The verified disks, by their entry. */
  readonly staged: ReadonlyMap<string, Image>;
}

type Described = ReturnType<typeof describeDisk>;

const maxMetadataBytes = 16 * 1024 ** 2;
const remedy = 'copy the file again, or create a new export';

/** Stages the disks of an upload, which can be read only once, and returns the plan that creates its objects. */
export async function receiveExport(
  job: RestoreJob,
  order: ImportRequest,
  upload: Upload,
): Promise<RestorePlan> {
  const receive = upload.isoBytes === undefined ? receiveArchive : receiveIso;
  const { plan, staged } = await receive(job, order, upload);
  const imageOf = (entry: string): Image => staged.get(entry) as Image; // verifyDisks has found each entry
  const snapshots = [...plan.snapshots].map(([entry, object]) => ({ object, image: imageOf(entry) }));
  const { subject, notes } = plan;
  const image = imageOf(diskEntry);
  // The API chooses and checks the pool, as for any new object.
  const disk = { pool: '', member: plan.member, staged: { image, snapshots } };
  const empty = { first: [], images: [], volumes: [], instances: [], last: [], notes };
  const member = plan.member ?? importingMemberOf(image);
  const volumes = plan.volumes.map((original, position) => ({
    ...disk,
    original,
    object: { ...original, spec: { ...original.spec, member } },
    staged: { image: imageOf(volumeEntry(position)), snapshots: [] },
  }));
  if (isInstance(subject))
    return { ...empty, volumes, instances: [{ ...disk, object: subject, original: subject }] };
  // A volume without a member would wait for an instance to use it, so it is pinned to the member that has the Image.
  const object = {
    ...subject,
    spec: { ...subject.spec, member: subject.spec.member ?? importingMemberOf(image) },
  };
  return { ...empty, volumes: [{ ...disk, object, original: subject }] };
}

/**
 * Streams each disk of an export into an Image. An export has its index last. A sender that puts the index first learns
 * of a rejection before it uploads the disks.
 */
async function receiveArchive(job: RestoreJob, order: ImportRequest, upload: Upload): Promise<Received> {
  // Check the name now. Every other check needs the index, which may come after the disks.
  if (order.kind === 'Instance' && order.name !== undefined) await requireFreeName(job.user, order.name);
  const staged = new Map<string, Image>();
  let plan: ImportPlan | undefined;
  for await (const entry of readEntries(createByteReader(upload.content[Symbol.asyncIterator]()))) {
    const { name, type } = entry;
    if (type === 'directory') continue;
    if (type !== 'file' || !isExportEntry(name))
      throw new Error(
        `it is not a Muster export: it has ${printableEntryName(name)}; "muster import" converts other formats`,
      );
    if (name === indexEntry ? plan !== undefined : staged.has(name))
      throw malformedArchiveError(`it has ${printableEntryName(name)} twice`);
    if (name === indexEntry)
      plan = await planImport(job.user, order, parseIndex(await readText(entry, maxIndexBytes)));
    else if (staged.size > maxSnapshots) throw new Error(`it has more than ${maxSnapshots} snapshots`);
    else {
      const reader = createByteReader(readWhole(entry));
      const explain = (error: unknown): never => explainCorruptArchiveEntry(name, error);
      const { metadataBytes = await measureMetadata(reader).catch(explain), ...disk }: Partial<Described> =
        plan ? describeDisk(plan, name) : { member: order.target ?? upload.member };
      const fill: UploadImageContent = (image) =>
        uploadDisk(job.user, image, metadataBytes, readSome(reader));
      staged.set(name, await stageDisk(job, disk, disk.member, fill).catch(explain));
    }
  }
  if (plan === undefined) throw new Error(`it is not a complete export: ${indexEntry} is missing`);
  verifyDisks(plan, staged);
  const main = staged.get(diskEntry);
  const described = describeDisk(plan, diskEntry);
  if (main !== undefined && described.type === 'virtual-machine' && main.spec.type === undefined) {
    // The type of an Image is immutable, and was unknown before the index. A second Image shares the stored content.
    staged.set(diskEntry, await stageDisk(job, described, importingMemberOf(main), () => Promise.resolve()));
    await releaseImage(job, main);
  }
  return { plan, staged };
}

async function receiveIso(job: RestoreJob, order: ImportRequest, upload: Upload): Promise<Received> {
  const { content, member, isoBytes = 0 } = upload;
  const { name = '', pool = '', target = member } = order;
  const volume = { name, spec: { pool, contentType: 'iso' } } as const;
  const metadataBytes = isoMetadata.length;
  const index = buildIndex({ createdAt: '', volume, disk: { digest: '', metadataBytes }, snapshots: [] });
  const plan = await planImport(job.user, { ...order, target }, index);
  const fill: UploadImageContent = (image) =>
    uploadDisk(job.user, image, metadataBytes, wrapIso(content, isoBytes));
  return { plan, staged: new Map([[diskEntry, await stageDisk(job, {}, target, fill)]]) };
}

function describeDisk({ index, member }: ImportPlan, entry: string) {
  const disk = listDisks(index).get(entry);
  if (disk === undefined) throw malformedArchiveError(`its index does not list ${printableEntryName(entry)}`);
  const { digest, metadataBytes } = disk;
  // Without metadata, a block volume's content is a disk image such as a vmdk, which only a VM's Image may hold.
  const isDiskImage = index.volume?.spec.contentType === 'block' && metadataBytes === 0;
  const type = isDiskImage ? ('virtual-machine' as const) : index.instance?.spec.type;
  return { digest, metadataBytes, member, type: entry === diskEntry ? type : undefined };
}

function verifyDisks(plan: ImportPlan, staged: Received['staged']): void {
  for (const entry of new Set([...listDisks(plan.index).keys(), ...staged.keys()])) {
    const found = staged.get(entry)?.status?.digest;
    const { digest } = describeDisk(plan, entry);
    if (found === undefined)
      throw new Error(`it is not a complete export: ${printableEntryName(entry)} is missing`);
    if (found !== digest) throw wrongDigest(entry, `is ${found}, expected ${digest}`);
  }
}

/** A disk begins with a small tar archive of its metadata. Returns its size, and consumes nothing. */
async function measureMetadata(reader: ByteReader): Promise<number> {
  for (let at = 0; at < maxMetadataBytes;) {
    const file = readTarHeader((await reader.peek(at + tarBlockBytes)).subarray(at));
    if (file === undefined) return at + tarEnd.length;
    at += tarBlockBytes + paddedBytes(file.sizeBytes);
  }
  throw new Error(`the metadata of a disk have more than ${maxMetadataBytes} bytes`);
}

/** Reads an entry as contiguous bytes. An export has no sparse entries, and the bytes of one would not match their digest. */
async function* readWhole({ content }: Entry): AsyncGenerator<Buffer> {
  for await (const { bytes } of content) yield bytes;
}

function wrongDigest(entry: string, comparison: string): Error {
  return malformedArchiveError(`the digest of ${printableEntryName(entry)} ${comparison}; ${remedy}`);
}

/** Names the archive's entry, because the member that checks a disk knows it only as the content of a temporary Image. */
export function explainCorruptArchiveEntry(entry: string, error: unknown): never {
  const message = describeError(error);
  if (/its digest is \S+, expected/.test(message))
    throw wrongDigest(entry, 'differs from the one in its index');
  if (/it is damaged, or not an archive|it is not a tar archive/.test(message))
    throw malformedArchiveError(`${printableEntryName(entry)} cannot be read; ${remedy}`);
  throw error;
}
