import { createHash, type Hash } from 'node:crypto';
import { unescape } from 'node:querystring';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { detectDisk, diskHeaderBytes } from '../../api/image/disk-format.ts';
import type { Range } from '../../base/nameless-file.ts';
import { createByteReader, readSome } from '../../base/tar/byte-reader.ts';
import { readText, showName, showText, type Entry } from '../../base/tar/entry.ts';
import { readEntries } from '../../base/tar/read-entries.ts';
import type { Backup, Disk, Reading } from './backup.ts';
import { openContent, type Source } from './open-content.ts';
import { parseOvf, type Appliance } from './parse-ovf.ts';
import { spoolAll } from './scratch-file.ts';

const maxOvfBytes = 4 * 1024 ** 2;
const algorithms = ['sha1', 'sha256', 'sha512'];

/** The disk is sent unchanged: qemu-img reads it only in a member's sandbox, never on this host. */
export async function openOva(source: Source, name: string): Promise<Backup> {
  const { instance, disk, left } = parseOvf(await readDescriptor(source), name);
  const read = async (reading: Reading) => new Map([['', await readDisk(source, disk, reading)]]);
  return { what: 'an OVA', instance, snapshots: [], left, read };
}

/** Reads the OVF descriptor. It should be the archive's first file, but not every tar command puts it there. */
async function readDescriptor(source: Source): Promise<string> {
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

async function readDisk(source: Source, disk: Appliance['disk'], { spool, report }: Reading): Promise<Disk> {
  await using content = await openContent({ ...source, report });
  // The manifest may come after the disk, so its algorithm is not known yet.
  const hashes = new Map(algorithms.map((name) => [name, createHash(name)]));
  async function* readFile({ content: pieces, name }: Entry): AsyncGenerator<Buffer> {
    let end = 0;
    for await (const { at, bytes } of pieces) {
      if (at !== end)
        throw new Error(`${showName(name)} is stored as a sparse file, which an OVA cannot have`);
      end += bytes.length;
      for (const hash of hashes.values()) hash.update(bytes);
      yield bytes;
    }
  }
  let range: Range | undefined;
  let manifest = '';
  for await (const entry of readEntries(content.reader)) {
    if (hasExtension(entry, 'mf')) manifest = await readText(entry, maxOvfBytes);
    if (range !== undefined || !isNamed(entry, disk.name)) continue;
    const stored = readFile(entry);
    const reader = createByteReader(disk.isGzipped ? gunzip(stored) : stored);
    if (detectDisk(await reader.peek(diskHeaderBytes)) === undefined)
      throw new Error(`its disk ${showText(disk.name)} is neither vmdk, qcow2, vhdx, vdi nor raw`);
    range = await spoolAll(spool, readSome(reader));
  }
  if (range === undefined) throw new Error(`it lacks its disk ${showText(disk.name)}`);
  verifyDisk(manifest, disk.name, hashes);
  const ranges = [range];
  return { open: () => spool.read(ranges) };
}

function verifyDisk(manifest: string, href: string, hashes: ReadonlyMap<string, Hash>): void {
  if (manifest.trim() === '') return;
  const lines = [...manifest.matchAll(/^\s*([\w-]+) ?\((.*)\) ?= ?([\da-f]+)/gim)];
  const [, algorithm = '', , digest = ''] = lines.find(([, , name = '']) => isSameFile(name, href)) ?? [];
  const hash = hashes.get(algorithm.toLowerCase().replace(/2?-/, ''));
  if (hash === undefined)
    throw new Error(`its manifest has no SHA1, SHA256 or SHA512 checksum of its disk ${showText(href)}`);
  if (hash.digest('hex') !== digest.toLowerCase())
    throw new Error(`its disk ${showText(href)} does not match the checksum in its manifest`);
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
