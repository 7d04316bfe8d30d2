import { basename } from 'node:path';
import { isExportEntry } from '../../api/formats/export-index.ts';
import { detectDisk } from '../../api/image/disk-format.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Backup } from './backup.ts';
import { lxdIndexEntry, openLxdBackup } from './lxd/open-lxd-backup.ts';
import { maxYamlBytes } from './lxd/parse-index.ts';
import { openContent, type InputSource } from './open-content.ts';
import { openVmDiskImage } from './open-vm-disk-image.ts';
import { openOva } from './open-ova.ts';
import { openTarballAsVolume, openRootFileSystem, openVzdump, pctConfigEntry } from './open-tarball.ts';
import { readText, type Entry } from '../../base/tar/entry.ts';
import { isTarHeader } from '../../base/tar/header.ts';
import { readEntries } from '../../base/tar/read-entries.ts';

const refusals: readonly (readonly [RegExp, string])[] = [
  [/^VMA\0/, 'it is a Proxmox VM dump; run "vma extract" on the Proxmox host, and import the raw disks'],
  [
    /^# Disk DescriptorFile/,
    'it is a descriptor that refers to other files, which are not followed; import NAME-flat.vmdk, or convert a disk that you trust with "qemu-img convert -O qcow2"',
  ],
  [
    /^(\xef\xbb\xbf)?<\?xml/,
    'it is XML; pack an OVF descriptor with its disks: "tar -cf NAME.ova NAME.ovf *.vmdk"',
  ],
  [/^conectix/, 'the VHD format is not supported; convert it with "qemu-img convert -f vpc -O qcow2"'],
];

/** Detects the file's format from its first bytes. Returns undefined for a Muster export. */
export async function openBackup(
  source: InputSource,
  wanted: 'instance' | 'volume',
): Promise<Backup | undefined> {
  try {
    return await recognise(source, wanted);
  } catch (cause) {
    source.signal.throwIfAborted();
    throw cause instanceof UsageError ? cause : new UsageError(`cannot import ${source.file}`, { cause });
  }
}

async function recognise(source: InputSource, wanted: 'instance' | 'volume'): Promise<Backup | undefined> {
  const name = basename(source.file).replace(
    /(\.(tar|t?[gx]z|bz2|lzma|lz4|lzo|zst|squashfs|qcow2|raw|img|vmdk|vhdx|vdi|ova))+$/i,
    '',
  );
  await using content = await openContent(source);
  const head = await content.reader.peek(512);
  if (!isTarHeader(head)) {
    // A data disk need not have a partition table.
    const isData = wanted === 'volume' && /\.(raw|img)$/i.test(source.file);
    const format = detectDisk(head) ?? (isData ? 'raw' : undefined);
    if (format !== undefined && format !== 'raw' && wanted === 'volume')
      throw new Error(`it is a ${format} disk; convert one that you trust with "qemu-img convert -O raw"`);
    if (format !== undefined) return openVmDiskImage(source, name, format, content.sizeBytes);
    const [, why] = refusals.find(([mark]) => mark.test(head.toString('latin1'))) ?? [];
    throw new Error(why ?? 'it is neither a tar archive nor a disk with a partition table, or it is damaged');
  }
  const first = await findTelling(readEntries(content.reader), content.compression === 'squashfs');
  if (first?.name === lxdIndexEntry) return await openLxdBackup(source, await readText(first, maxYamlBytes));
  if (first?.name === pctConfigEntry) return openVzdump(source, name, await readText(first, 1024 ** 2));
  if (wanted === 'instance' && /^[^/]+\.(ovf|mf|cert|vmdk)$/i.test(first?.name ?? ''))
    return await openOva(source, name);
  if (!isExportEntry(first?.name ?? ''))
    return wanted === 'instance' ? openRootFileSystem(source, name) : openTarballAsVolume(source, name);
  if (content.compression === undefined) return undefined;
  throw new Error(`it is a Muster export compressed with ${content.compression}; decompress it first`);
}

/** Returns the first file, which identifies the format. A squashfs is sorted by name, so there it skips ahead to LXD's index. */
async function findTelling(entries: AsyncIterable<Entry>, isSorted: boolean): Promise<Entry | undefined> {
  for await (const entry of entries) {
    const isOnTheWay = isSorted && entry.name.startsWith('backup/') && entry.name !== lxdIndexEntry;
    if (entry.type !== 'directory' && !isOnTheWay) return entry;
  }
  return undefined;
}
