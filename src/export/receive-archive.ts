import {
  buildIndex,
  diskEntry,
  indexEntry,
  listDisks,
  maxIndexBytes,
  maxSnapshots,
  parseIndex,
} from '../api/formats/export-index.ts';
import type { Image } from '../api/generated/image.ts';
import { images } from '../api/generated/resources.ts';
import { importerOf } from '../api/image/image-source.ts';
import { createByteReader, readSome, type ByteReader } from '../base/tar/byte-reader.ts';
import { readText, showName, type Entry } from '../base/tar/entry.ts';
import { damaged, paddedBytes, readTarHeader, tarBlockBytes, tarEnd } from '../base/tar/header.ts';
import { readEntries } from '../base/tar/read-entries.ts';
import type { Client } from './client.ts';
import type { CreatedObjects } from './created-objects.ts';
import { explainDamage, wrongDigest } from './explain-damage.ts';
import { isoMetadata, wrapIso } from './iso-disk.ts';
import { planImport, requireFreeName, type ImportOrder, type ImportPlan } from './plan-import.ts';
import { stageDisk } from './stage-disk.ts';

export interface Upload {
  readonly content: AsyncIterable<Buffer>;
  /** The member that stores the disks that precede the index in the archive, unless the import names a target member. */
  readonly member?: string;
  /** The content is an ISO image of this size, not an export. */
  readonly isoBytes?: number | undefined;
}

export interface Received {
  readonly plan: ImportPlan;
  /** The verified disks, by their entry. */
  readonly staged: ReadonlyMap<string, Image>;
}

const maxMetadataBytes = 16 * 1024 ** 2;

/**
 * Streams each disk of an export into an Image. An export has its index last. A sender that puts it first gets a
 * refusal before the disks are uploaded.
 */
export async function receiveArchive(
  client: Client,
  created: CreatedObjects,
  order: ImportOrder,
  upload: Upload,
): Promise<Received> {
  // The only check that is possible before the index.
  if (order.kind === 'Instance' && order.name !== undefined) await requireFreeName(client, order.name);
  const staged = new Map<string, Image>();
  let plan: ImportPlan | undefined;
  for await (const entry of readEntries(createByteReader(upload.content[Symbol.asyncIterator]()))) {
    const { name, type } = entry;
    if (type === 'directory') continue;
    if (type !== 'file' || !/^backup\/(disk|index\.json|snapshots\/[^/]+)$/.test(name))
      throw new Error(
        `it is not a Muster export: it has ${showName(name)}; "muster import" converts other formats`,
      );
    if (name === indexEntry ? plan !== undefined : staged.has(name))
      throw damaged(`it has ${showName(name)} twice`);
    if (name === indexEntry)
      plan = await planImport(client, order, parseIndex(await readText(entry, maxIndexBytes)));
    else if (staged.size > maxSnapshots) throw new Error(`it has more than ${maxSnapshots} snapshots`);
    else {
      const reader = createByteReader(readWhole(entry));
      const explain = (error: unknown): never => explainDamage(name, error);
      const described =
        plan === undefined
          ? {
              member: order.target ?? upload.member,
              metadataBytes: await measureMetadata(reader).catch(explain),
            }
          : describeDisk(plan, name);
      staged.set(
        name,
        await stageDisk(client, created, { ...described, content: readSome(reader) }).catch(explain),
      );
    }
  }
  if (plan === undefined) throw new Error(`it is not a complete export: ${indexEntry} is missing`);
  verifyDisks(plan, staged);
  const [main, described] = [staged.get(diskEntry), describeDisk(plan, diskEntry)];
  if (main !== undefined && described.type === 'virtual-machine' && main.spec.type === undefined) {
    // The type of an Image is immutable, and was unknown before the index. A second Image shares the stored content.
    staged.set(diskEntry, await stageDisk(client, created, { ...described, member: importerOf(main) }));
    await created.delete(images, main);
  }
  return { plan, staged };
}

export async function receiveIso(
  client: Client,
  created: CreatedObjects,
  order: ImportOrder,
  { content, member, isoBytes = 0 }: Upload,
): Promise<Received> {
  const { name = '', pool = '', target = member } = order;
  const volume = { name, spec: { pool, contentType: 'iso' } } as const;
  const metadataBytes = isoMetadata.length;
  const index = buildIndex({ createdAt: '', volume, disk: { digest: '', metadataBytes }, snapshots: [] });
  const plan = await planImport(client, { ...order, target }, index);
  const disk = { member: target, metadataBytes, content: wrapIso(content, isoBytes) };
  return { plan, staged: new Map([[diskEntry, await stageDisk(client, created, disk)]]) };
}

function describeDisk({ index, member }: ImportPlan, entry: string) {
  const disk = listDisks(index).get(entry);
  if (disk === undefined) throw damaged(`its index does not list ${showName(entry)}`);
  const { digest, metadataBytes } = disk;
  return { digest, metadataBytes, member, type: entry === diskEntry ? index.instance?.spec.type : undefined };
}

function verifyDisks(plan: ImportPlan, staged: Received['staged']): void {
  for (const entry of new Set([...listDisks(plan.index).keys(), ...staged.keys()])) {
    const [found, { digest }] = [staged.get(entry)?.status?.digest, describeDisk(plan, entry)];
    if (found === undefined) throw new Error(`it is not a complete export: ${showName(entry)} is missing`);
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

/** An export has no sparse entries. The bytes of one would not match their digest. */
async function* readWhole({ content }: Entry): AsyncGenerator<Buffer> {
  for await (const { bytes } of content) yield bytes;
}
