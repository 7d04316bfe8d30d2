import { createHash } from 'node:crypto';
import { unescape } from 'node:querystring';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { detectDisk, diskHeaderBytes } from '../../api/image/disk-format.ts';
import type { Range } from '../../base/nameless-file.ts';
import { createByteReader, readSome } from '../../base/tar/byte-reader.ts';
import { readText, printableEntryName, printableText, type Entry } from '../../base/tar/entry.ts';
import { readEntries } from '../../base/tar/read-entries.ts';
import type { Backup, Disk, BackupReadContext, DataDisk } from './backup.ts';
import { openContent, type InputSource } from './open-content.ts';
import { parseOvf, type DiskFile } from './parse-ovf.ts';
import { spoolAll, type Spool } from './scratch-file.ts';
import { packRawDisk } from './open-vm-disk-image.ts';

const maxOvfBytes = 4 * 1024 ** 2;
const algorithms = ['sha1', 'sha256', 'sha512'];

/** The disks are sent unchanged: qemu-img reads them only in a member's sandbox, never on this host. */
export async function openOva(source: InputSource, name: string): Promise<Backup> {
  const { instance, disk, dataDisks: others, left } = parseOvf(await readDescriptor(source), name);
  // The slash keeps a disk's key from colliding with a snapshot's name, which cannot contain one.
  const keyOf = (file: DiskFile): string => `/${file.name}`;
  const files = new Map([
    ['', disk],
    ...others.flatMap(({ file }) => (file ? [[keyOf(file), file] as const] : [])),
  ]);
  const dataDisks = others.map(({ file, bytes }) => ({ key: file && keyOf(file), bytes }));
  const read = (reading: BackupReadContext) => readDisks(source, files, dataDisks, reading);
  return { what: 'an OVA', instance, dataDisks, snapshots: [], left, read };
}

/** Reads the OVF descriptor. It should be the archive's first file, but not every tar command puts it there. */
async function readDescriptor(source: InputSource): Promise<string> {
  await using content = await openContent(source);
  for await (const entry of readEntries(content.reader)) {
    if (!hasExtension(entry, 'ovf')) continue;
    if (entry.sizeBytes > maxOvfBytes) throw new Error('its OVF descriptor is larger than 4 MiB');
    const bytes = Buffer.alloc(entry.sizeBytes);
    for await (const piece of entry.content) piece.bytes.copy(bytes, piece.at);
    const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)];
    return new TextDecoder(encoding).decode(bytes);
  }
  throw new Error('it has no OVF descriptor; extract its disk with tar, and import that');
}

/** macOS adds a file "._NAME" for each one that has attributes. */
function hasExtension({ name }: Entry, extension: string): boolean {
  return name.toLowerCase().endsWith(`.${extension}`) && !name.startsWith('._');
}

async function readDisks(
  source: InputSource,
  files: ReadonlyMap<string, DiskFile>,
  dataDisks: readonly DataDisk[],
  reading: BackupReadContext,
): Promise<ReadonlyMap<string, Disk>> {
  const { spool, report } = reading;
  await using content = await openContent({ ...source, report });
  const spooled = new Map<string, SpooledFile>();
  let manifest = '';
  for await (const entry of readEntries(content.reader)) {
    if (hasExtension(entry, 'mf')) manifest = await readText(entry, maxOvfBytes);
    const file = files.values().find(({ name }) => !spooled.has(name) && isNamed(entry, name));
    if (file !== undefined) spooled.set(file.name, await spoolFile(entry, file, spool));
  }
  const disks = new Map<string, Disk>();
  for (const [key, { name }] of files) {
    const found = spooled.get(name);
    if (found === undefined) throw new Error(`it lacks its disk ${printableText(name)}`);
    const { digests, hasSignature, range, sizeBytes } = found;
    // A raw data disk may have no partition table, so only its size identifies it.
    const declared = dataDisks.find((one) => one.key === key)?.bytes;
    if (!hasSignature && declared !== sizeBytes) {
      const asRaw = declared === undefined ? '' : `, which would have ${declared} bytes and not ${sizeBytes}`;
      throw new Error(`its disk ${printableText(name)} is neither vmdk, qcow2, vhdx, vdi nor raw${asRaw}`);
    }
    verifyDisk(manifest, name, digests);
    const open = () => spool.read([range]);
    disks.set(key, hasSignature ? { open } : await packRawDisk(reading, createByteReader(open()), sizeBytes));
  }
  return disks;
}

interface SpooledFile {
  readonly range: Range;
  readonly sizeBytes: number;
  readonly hasSignature: boolean;
  /** The file's digest for each algorithm. The OVA's manifest, which names the algorithm, may come after the disk. */
  readonly digests: ReadonlyMap<string, string>;
}

async function spoolFile(entry: Entry, { isGzipped }: DiskFile, spool: Spool): Promise<SpooledFile> {
  const hashes = algorithms.map((algorithm) => [algorithm, createHash(algorithm)] as const);
  async function* readFile(): AsyncGenerator<Buffer> {
    let end = 0;
    for await (const { at, bytes } of entry.content) {
      if (at !== end)
        throw new Error(
          `${printableEntryName(entry.name)} is stored as a sparse file, which an OVA cannot have`,
        );
      end += bytes.length;
      for (const [, hash] of hashes) hash.update(bytes);
      yield bytes;
    }
  }
  const reader = createByteReader(isGzipped ? gunzip(readFile()) : readFile());
  const hasSignature = detectDisk(await reader.peek(diskHeaderBytes)) !== undefined;
  const range = await spoolAll(spool, readSome(reader));
  return {
    range,
    sizeBytes: range.end - range.start,
    hasSignature,
    digests: new Map(hashes.map(([algorithm, hash]) => [algorithm, hash.digest('hex')])),
  };
}

function verifyDisk(manifest: string, href: string, digests: ReadonlyMap<string, string>): void {
  if (manifest.trim() === '') return;
  const lines = [...manifest.matchAll(/^\s*([\w-]+) ?\((.*)\) ?= ?([\da-f]+)/gim)];
  const [, algorithm = '', , digest = ''] = lines.find(([, , name = '']) => isSameFile(name, href)) ?? [];
  const actual = digests.get(algorithm.toLowerCase().replace(/2?-/, ''));
  if (actual === undefined)
    throw new Error(`its manifest has no SHA1, SHA256 or SHA512 checksum of its disk ${printableText(href)}`);
  if (actual !== digest.toLowerCase())
    throw new Error(`its disk ${printableText(href)} does not match the checksum in its manifest`);
}

async function* gunzip(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield* Readable.from(chunks).compose(createGunzip()) as AsyncIterable<Buffer>;
}

/** Decodes the entry's name as UTF-8 before comparing, because tar names are read as raw bytes. */
function isNamed({ name, type }: Entry, href: string): boolean {
  return type === 'file' && isSameFile(Buffer.from(name, 'latin1').toString(), href);
}

/** The descriptor has a URL reference, which some exporters escape. */
function isSameFile(name: string, href: string): boolean {
  const plain = (path: string): string => unescape(path).replace(/^\.\//, '');
  return plain(name) === plain(href);
}
