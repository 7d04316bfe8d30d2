import { createReadStream } from 'node:fs';
import type { DiskFormat } from '../../api/image/disk-format.ts';
import { mebibyte } from '../../base/sizes.ts';
import {
  diskFile,
  packMetadata,
  spooledDisk,
  type Backup,
  type Disk,
  type BackupReadContext,
} from './backup.ts';
import { openContent, type InputSource } from './open-content.ts';
import { spoolAll } from './scratch-file.ts';
import { readSome, type ByteReader } from '../../base/tar/byte-reader.ts';
import { describeFile, type ContentChunk } from '../../base/tar/entry.ts';
import { createTreeWriter } from './tree-writer.ts';

/** A raw disk is sent without its holes. Other formats are sent unchanged: qemu-img reads them only in a member's sandbox. */
export function openVmDiskImage(
  source: InputSource,
  name: string,
  format: DiskFormat,
  capacityBytes?: number,
): Backup {
  async function readDisk(reading: BackupReadContext): Promise<Disk> {
    const { spool, report } = reading;
    await using content = await openContent({ ...source, report });
    if (format !== 'raw') {
      if (content.compression === undefined) return { open: () => createReadStream(source.file) };
      const range = await spoolAll(spool, readSome(content.reader));
      return { open: () => spool.read([range]) };
    }
    const sizeBytes = content.sizeBytes ?? (await measure({ ...source, report }));
    return await packRawDisk(reading, content.reader, sizeBytes);
  }
  return {
    what: `a disk in the format ${format}`,
    instance: { name, type: 'virtual-machine', profiles: ['default'] },
    volume: {
      name,
      content_type: 'block',
      config: capacityBytes === undefined ? {} : { size: `${Math.ceil(capacityBytes / mebibyte)}MiB` },
    },
    snapshots: [],
    left: [],
    read: async (reading) => new Map([['', await readDisk(reading)]]),
  };
}

export async function packRawDisk(
  { spool, leaveOut }: BackupReadContext,
  reader: ByteReader,
  sizeBytes: number,
): Promise<Disk> {
  const writer = createTreeWriter(spool, leaveOut);
  await writer.add(describeFile(diskFile, sizeBytes, readPieces(reader, sizeBytes)));
  return spooledDisk(spool, await writer.end(), packMetadata({ architecture: 'x86_64' }));
}

/** Reads the whole disk, because the size of a compressed one is known only at its end. */
async function measure(source: InputSource): Promise<number> {
  await using content = await openContent(source);
  let sizeBytes = 0;
  for await (const { length } of readSome(content.reader)) sizeBytes += length;
  return sizeBytes;
}

async function* readPieces(reader: ByteReader, sizeBytes: number): AsyncGenerator<ContentChunk> {
  let at = 0;
  for await (const bytes of readSome(reader)) {
    yield { at, bytes };
    at += bytes.length;
  }
  if (at !== sizeBytes) throw new Error('it changed during the import');
}
